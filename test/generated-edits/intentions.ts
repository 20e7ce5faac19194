import { type State } from './edit-world.js';
import { check, differing, isWithin, type Leaves } from './oracle.js';

interface Intention {
  readonly value: string | undefined;
  /** The released value that the user saw and replaced. */
  readonly over: string | undefined;
  /** True once a release may have settled the path, so that the draft may follow the release again. */
  readonly isSettled: boolean;
}

/** The values that users have put into the draft. Everywhere else, the draft must follow the current release. */
export class Intentions {
  private readonly byPath = new Map<string, Intention>();

  /** Records the draft's values at these paths as a user's decision. */
  decide({ draft, current }: State, paths: Iterable<string>): void {
    for (const path of paths) {
      const [value, over] = [draft.leaves.get(path), current.leaves.get(path)];
      if (value === over) this.byPath.delete(path);
      else this.byPath.set(path, { value, over, isSettled: false });
    }
  }

  decideAll(state: State): void {
    this.byPath.clear();
    this.decide(state, differing(state.draft.leaves, state.current.leaves));
  }

  /** A release that aborts a rollout takes precedence at its paths, and in a map that only one side has. */
  yieldTo(before: Leaves, after: Leaves): void {
    for (const changed of differing(before, after)) {
      this.byPath.delete(changed);
      for (const [path, intention] of this.byPath) {
        if (areRelated(path, changed)) this.byPath.set(path, { ...intention, isSettled: true });
      }
    }
  }

  /** Holds after every operation. A conflict suspends it for its paths, because it blocks the release. */
  check({ draft, current, conflicts }: State): void {
    const paths = new Set([...draft.leaves.keys(), ...current.leaves.keys(), ...this.byPath.keys()]);
    for (const path of paths) {
      const [drafted, released] = [draft.leaves.get(path), current.leaves.get(path)];
      const intention = this.byPath.get(path);
      const isContested = conflicts.some(
        (each) => each === '' || areRelated(path, each.replaceAll('\\', '')),
      );
      const detail = `${path} is ${drafted} in the draft, and ${released} in the release`;
      if (intention === undefined) {
        check(drafted === released || isContested, 'merge/undone-value-stays', detail);
      } else if (intention.value === released || intention.isSettled) {
        this.byPath.set(path, { ...intention, isSettled: true });
        const isKnown =
          drafted === released || drafted === intention.value || followsDefaults(path, draft.leaves);
        check(isKnown || isContested, 'merge/unknown-value', detail);
      } else if (!followsDefaults(path, draft.leaves)) {
        check(drafted === intention.value, 'merge/edit-lost', `${detail}; a user set ${intention.value}`);
        check(released === intention.over || isContested, 'merge/release-overridden', detail);
      }
    }
  }
}

/** `cache` is a map in some versions and a single value in others, so all of its leaves depend on each other. */
export function areRelated(a: string, b: string): boolean {
  return a === b || (isWithin(a, 'cache') && isWithin(b, 'cache'));
}

/** A user who adds a reference to an anchor asks for the anchor's value, whatever that becomes. */
export function followsDefaults(path: string, leaves: Leaves): boolean {
  const [map, name] = path.split('.');
  const isFollower = (map === 'worker' || map === 'api') && leaves.has(path);
  return isFollower && leaves.get(path) === leaves.get(`defaults.${name}`);
}
