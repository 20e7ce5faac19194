import { type ConfigValue, flatten, isTree, plainPath, sameValue } from '@conclave/config-model';
import { type LiveValues } from './live-values.js';
import { type ReadOwn } from './service-hooks.js';

type Value = ConfigValue | undefined;

/** A path that the application read once, and may have kept. */
interface Read {
  readonly path: string;
  /** The part of the value that came from the store. */
  readonly stored: Value;
  /** The other arguments of `get`, such as a default. */
  readonly rest: readonly unknown[];
}

const pathsShownMax = 10;

/**
 * Warns when the store changes a value that the application is likely to have kept from its startup. Warnings name
 * paths and never values, which can be secrets.
 */
export class StartupReads {
  private readonly reads = new Map<string, Read>();
  /** The released part with which each `registerAs` object was created. */
  private readonly objects = new Map<string, Value>();
  private isStarting = true;
  /** The value of each path at its last warning. */
  private readonly warned = new Map<string, Value>();

  constructor(
    private readonly values: LiveValues,
    private readonly own: ReadOwn,
    private readonly warn: (message: string) => void,
  ) {
    values.updates$.subscribe(() => this.check());
  }

  served(path: string, stored: Value, rest: readonly unknown[]): void {
    if (this.isStarting && !this.reads.has(path)) this.reads.set(path, { path, stored, rest });
  }

  createdObject(name: string, stored: Value): void {
    this.objects.set(name, stored);
  }

  /** @param injected the names of the `registerAs` objects that providers have injected by their KEY. */
  endStartup(injected: readonly string[]): void {
    for (const [name, stored] of this.objects) if (injected.includes(name)) this.served(name, stored, []);
    this.isStarting = false;
    this.check();
  }

  /** Lists the paths below this one whose released values differ from the application's own. */
  releasedPathsIn(path: string): string | undefined {
    return listed(this.changesOf({ path, stored: undefined, rest: [] }).map(([leaf]) => leaf));
  }

  /** Warns of the paths that differ from their startup value and from their last warning. */
  private check(): void {
    const { warned } = this;
    const changed = new Map([...this.reads.values()].flatMap((read) => this.changesOf(read)));
    const paths = listed(
      [...changed.keys()].filter((path) => !warned.has(path) || !isSame(warned.get(path), changed.get(path))),
    );
    warned.clear();
    for (const [path, value] of changed) warned.set(path, value);
    if (paths === undefined) return;
    this.warn(
      `the current release changes ${paths}, which ConfigService served during startup, directly or in a registerAs object; code that kept the earlier value uses it until a restart; if so, list the key in the option restartOnly (changed-since-startup)`,
    );
  }

  private changesOf({ path, stored, rest }: Read): [string, Value][] {
    const [before, now] = [leavesOf(path, stored), leavesOf(path, this.values.get(path))];
    return [...new Set([...before.keys(), ...now.keys()])].flatMap((leaf): [string, Value][] => {
      const own = leaf === path ? this.own(path, ...rest) : this.own(leaf);
      return isSame(before.get(leaf) ?? own, now.get(leaf) ?? own) ? [] : [[leaf, now.get(leaf)]];
    });
  }
}

function listed(paths: readonly string[]): string | undefined {
  if (paths.length === 0) return undefined;
  const shown = paths.slice(0, pathsShownMax).map((path) => `'${path}'`);
  return shown.join(', ') + (paths.length > pathsShownMax ? ` and ${paths.length - pathsShownMax} more` : '');
}

function leavesOf(path: string, value: Value): ReadonlyMap<string, Value> {
  if (value === undefined || !isTree(value)) return new Map([[path, value]]);
  return new Map([...flatten(value)].map(([below, leaf]) => [`${path}.${plainPath(below)}`, leaf]));
}

/** The application's own values often come from the environment, where the number 5 is the string '5'. */
function isSame(a: Value, b: Value): boolean {
  if (a === undefined || b === undefined) return a === b;
  return typeof a === 'object' || typeof b === 'object' ? sameValue(a, b) : String(a) === String(b);
}
