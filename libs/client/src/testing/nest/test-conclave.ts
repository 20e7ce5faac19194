import { InvalidArgumentError } from '../../base/errors.js';
import { namespaceName } from '../../config/model/config-options.js';
import { type FakeConclave } from '../fake-conclave.js';
import { type InternalPublishOptions, moduleTarget } from '../fake-releases.js';
import { type PublishListener } from '../startup-variables.js';
import { type TestValues } from '../test-documents.js';
import { type PublishTarget } from '../test-publisher.js';

type CronRunner = (job: string) => Promise<unknown>;

const cronRunners = new WeakMap<TestConclave, CronRunner>();

/** Connects `fireCron` to an application. It is no member, so that it stays out of the public API. */
export function attachCronRunner(control: TestConclave, runner: CronRunner): void {
  cronRunners.set(control, runner);
}

const listeners = new WeakMap<TestConclave, PublishListener>();

/** Like the runner, the listener stays out of the public API. */
export function attachPublishListener(control: TestConclave, listener: PublishListener): void {
  listeners.set(control, listener);
}

/** Publishes to the app and the environment of a test module, whichever other clients its fake has. */
export async function publishFor(
  control: TestConclave,
  changes: Readonly<Record<string, TestValues>>,
  base: Required<PublishTarget>['base'],
): Promise<void> {
  const named = Object.entries(changes).map(
    ([name, values]) => [namespaceName(control, name), values] as const,
  );
  const options: InternalPublishOptions = {
    env: control.env,
    [moduleTarget]: { base, listener: listeners.get(control) },
  };
  await control.fake.publishAll(Object.fromEntries(named), options);
}

/** Lets a test control the store of its application: `module.get(TestConclave)`. */
export class TestConclave {
  constructor(
    /** The in-memory store. Use it to advance the clock, expire leases and simulate partitions. */
    readonly fake: FakeConclave,
    readonly app: string,
    readonly env: string,
  ) {}

  /**
   * Releases a namespace (or `app/namespace` of another app). The given values are merged over those of the
   * last release; null removes a path. Resolves when refs, ConfigService and handlers have the new values.
   * Handlers with a `debounce` run when the test advances the clock.
   *
   * @throws InvalidArgumentError (rejects) that lists every value that cannot be in a document.
   */
  publish(namespace: string, values: TestValues): Promise<void> {
    return this.publishAll({ [namespace]: values });
  }

  /** Publishes several namespaces in one release. */
  async publishAll(changes: Readonly<Record<string, TestValues>>): Promise<void> {
    await publishFor(this, changes, 'last-release');
  }

  /**
   * Runs a `@CronOnce` or `@LeaderCron` job as if its next due time had come, without moving the clock. It settles like
   * the method, and resolves to undefined if another application of the same fake has claimed the run.
   *
   * @param job the job's `name`, or `Class.method`.
   * @throws InvalidArgumentError (rejects) for an unknown job.
   */
  async fireCron(job: string): Promise<unknown> {
    const fire = cronRunners.get(this);
    if (fire === undefined)
      throw new InvalidArgumentError('fireCron() needs an application; use module.get(TestConclave)');
    return fire(job);
  }
}
