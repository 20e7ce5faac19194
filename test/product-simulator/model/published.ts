import { type Document } from './documents.js';
import {
  type Difference,
  differences,
  leavesOf,
  Secret,
  valuePathOf,
  type Values,
  visibleDifferences,
} from './values.js';

/** A document that a trial or a rollout gives to some instances. */
export interface Gray extends Document {
  /** `env/app/namespace` */
  readonly location: string;
  /** Undefined for a trial. */
  readonly rollout: string | undefined;
  readonly instances: readonly string[];
}

/** An immutable state of everything that instances can read. */
export class Published {
  constructor(
    /** By `env/app/namespace`. */
    readonly current: ReadonlyMap<string, Document> = new Map(),
    /** By the key of the row. */
    readonly grays: ReadonlyMap<string, Gray> = new Map(),
  ) {}

  /** A trial takes precedence over a rollout, and both over the current release. */
  document(env: string, name: string, instance?: string): Document | undefined {
    const location = `${env}/${name}`;
    const grays = this.graysOf(instance).filter((gray) => gray.location === location);
    return grays.find(({ rollout }) => rollout === undefined) ?? grays[0] ?? this.current.get(location);
  }

  /** The values after inheritance. The bases of a base are not inherited. */
  effective(env: string, name: string, instance?: string): Values {
    const layers = this.layers(env, name, instance);
    return layers
      .map((layer) => this.document(env, layer, instance)?.values ?? new Map())
      .reduce(overlay, new Map());
  }

  /** The namespace whose value takes effect at a path. */
  origin(env: string, name: string, path: string): string | undefined {
    return this.layers(env, name).findLast((layer) => this.document(env, layer)?.values.has(path));
  }

  /** The namespace and its bases, in ascending precedence. */
  layers(env: string, name: string, instance?: string): readonly string[] {
    return [...(this.document(env, name, instance)?.bases ?? []), name];
  }

  graysOf(instance: string | undefined): readonly Gray[] {
    if (instance === undefined) return [];
    return [...this.grays.values()].filter(({ instances }) => instances.includes(instance));
  }

  cohortOf(rollout: string): readonly string[] {
    return [...this.grays.values()].find((gray) => gray.rollout === rollout)?.instances ?? [];
  }

  withoutTrials(): Published {
    return new Published(
      this.current,
      new Map([...this.grays].filter(([, { rollout }]) => rollout !== undefined)),
    );
  }

  /** The state in which these documents, by `env/app/namespace`, have been released. */
  with(documents: Iterable<readonly [string, Document]>): Published {
    return new Published(new Map([...this.current, ...documents]), this.grays);
  }
}

/**
 * What a diff must show of a namespace. That includes a secret that moves to another document with the same value:
 * otherwise an editor of one document could test guesses of the other's secret.
 */
export function reviewedDifferences(
  before: Published,
  after: Published,
  env: string,
  name: string,
): readonly Difference[] {
  const [old, next] = [before, after].map((state) => leavesOf(state.effective(env, name)));
  const moved = [...old]
    .map(([path, leaf]) => ({ path, before: leaf, after: next.get(path) }))
    .filter(
      ({ path, before: a, after: b }) =>
        a instanceof Secret &&
        b instanceof Secret &&
        a.cleartext === b.cleartext &&
        before.origin(env, name, valuePathOf(path)) !== after.origin(env, name, valuePathOf(path)),
    );
  return [...differences(old, next), ...moved];
}

/** The secrets that a namespace's readers gain, lose or get with another value, whichever document has them. */
export function changedSecrets(
  before: Published,
  after: Published,
  env: string,
  name: string,
): readonly Difference[] {
  return visibleDifferences(before.effective(env, name), after.effective(env, name)).filter(
    (each) => each.before instanceof Secret || each.after instanceof Secret,
  );
}

/** Objects are merged. Any other value replaces an object as a whole, and the reverse. Null removes a value. */
function overlay(below: Values, above: Values): Values {
  const paths = [...above.keys()];
  const isReplaced = (path: string): boolean =>
    paths.some((each) => each.startsWith(`${path}.`) || path.startsWith(`${each}.`));
  const merged = new Map([...[...below].filter(([path]) => !isReplaced(path)), ...above]);
  return new Map([...merged].filter(([, value]) => value !== null));
}
