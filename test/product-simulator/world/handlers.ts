import { type ConclaveClient, type ConfigRef } from '@conclave/client';
import { areSame, flatten, type Values } from '../model/values.js';
import { type Harm, harmsOf } from './builds.js';
import { type Process } from './time.js';

interface Followed {
  /** The number and hash of the namespace's own release. */
  release: string;
  /** The own releases that have changed values, and for which no call has succeeded. */
  readonly unfinished: Set<string>;
  /** What the last call has succeeded with; undefined during a call and after a failure. */
  working: Values | undefined;
  hasFailed: boolean;
}

/** The change handlers of one instance. Each takes `delayMs`, and throws for a value that makes instances unhealthy. */
export class Handlers {
  hasEverFailed = false;
  private readonly followed = new Map<string, Followed>();

  constructor(
    private readonly client: ConclaveClient,
    private readonly process: Process,
    private readonly delayMs: number,
    private readonly onFailure: (harm: Harm) => void,
  ) {}

  get hasFailed(): boolean {
    return [...this.followed.values()].some(({ hasFailed }) => hasFailed);
  }

  get failedByOwnRelease(): readonly string[] {
    return [...this.followed].flatMap(([name, each]) =>
      each.hasFailed && each.unfinished.size > 0 ? name : [],
    );
  }

  isUnfinished(name: string, release: string, sha256: string): boolean {
    return this.followed.get(name)?.unfinished.has(`${release} ${sha256}`) === true;
  }

  follow(name: string, ref: ConfigRef<object>): void {
    const { config } = this.client;
    const current = (): string => `${config.current(name)?.release} ${config.current(name)?.sha256}`;
    const followed: Followed = {
      release: current(),
      unfinished: new Set(),
      working: flatten(ref.value),
      hasFailed: false,
    };
    this.followed.set(name, followed);
    ref.changes$.subscribe(() => {
      if (current().split(' ')[1] !== followed.release.split(' ')[1]) followed.unfinished.add(current());
      finishIfWorking(followed, ref);
    });
    // It emits after the classes, and also for a release that changes none of their values.
    config.current$(name).subscribe(() => (followed.release = current()));
    config.onChange(ref, ({ current: values }) => this.handle(followed, ref, values));
  }

  private async handle(followed: Followed, ref: ConfigRef<object>, values: object): Promise<void> {
    const covered = [...followed.unfinished];
    followed.working = undefined;
    await new Promise<void>((resolve) => this.process.setTimer(this.delayMs, resolve));
    const harm = harmsOf(flatten(values)).find(({ kind }) => kind === 'unhealthy');
    followed.hasFailed = harm !== undefined;
    if (harm === undefined) {
      for (const release of covered) followed.unfinished.delete(release);
      followed.working = flatten(values);
      return finishIfWorking(followed, ref);
    }
    this.hasEverFailed = true;
    this.onFailure(harm);
    throw new Error('cannot reconnect');
  }
}

/** A rollback can bring back the values with which the handler has just succeeded, and those need no other call. */
function finishIfWorking({ working, unfinished }: Followed, ref: ConfigRef<object>): void {
  if (working !== undefined && areSame(working, flatten(ref.value))) unfinished.clear();
}
