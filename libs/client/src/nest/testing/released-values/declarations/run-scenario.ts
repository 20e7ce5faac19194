import { inspect, isDeepStrictEqual } from 'node:util';
import { BehaviorSubject } from 'rxjs';
import { FakeCenter } from '../../../../config/testing/fake-center.js';
import { isConclaveError } from '../../../../index.js';
import { finish } from '../virtual-time.js';
import { Application, ownValues, plainKey } from './application.js';
import { forgetGeneratedClasses, namespace } from './classes.js';
import { storedValues } from './documents.js';
import { Model } from './model.js';
import { type Declarations, type Release, type Scenario, secretText, type Start } from './scenario.js';

/** Long enough for a release to arrive, and for the cache. */
const settleMs = 2_000;
const recoveryMs = 15_000;
const startErrors: readonly string[] = ['config-invalid', 'config-unavailable', 'invalid-argument'];

/** Returns the differences from the model after the first step that has any. */
export async function runScenario({ declarations, steps }: Scenario): Promise<readonly string[]> {
  const run = new Run(declarations);
  try {
    for (const [index, step] of steps.entries()) {
      const problems = await (step.kind === 'release' ? run.release(step) : run.start(step));
      if (problems.length > 0) return problems.map((problem) => `step ${index + 1}: ${problem}`);
    }
    return [];
  } finally {
    await run.stop();
    forgetGeneratedClasses();
  }
}

/** Performs each step on a store in memory, the application and the model. */
class Run {
  private readonly center = new FakeCenter();
  private readonly model: Model;
  private application: Application | undefined;
  private startError: Error | undefined;

  constructor(private readonly declarations: Declarations) {
    this.model = new Model(declarations);
    // A new cluster counts as a loss of data only at a known address.
    this.center.world.endpoints = new BehaviorSubject(['store:2379']);
  }

  async release(release: Release): Promise<readonly string[]> {
    const draft = (isBase: boolean) => {
      const app = storedValues(this.declarations, release, ({ isInBase }) => isInBase === isBase);
      return { format: 'json', content: JSON.stringify({ app }) } as const;
    };
    this.center.publish({ base: draft(true), [namespace]: { ...draft(false), extends: ['shop/base'] } });
    this.model.release(release);
    await this.center.clock.advance(settleMs);
    return this.problems();
  }

  async start(step: Start): Promise<readonly string[]> {
    const { center, model } = this;
    if (!model.permits(step)) return [];
    await this.stop();
    if (step.cache === 'lost') center.cache.states.clear();
    if (step.fault === 'lost data') center.store.replaceStore();
    if (step.fault === 'unreadable base') center.publish({ base: { content: 'app: [', unchecked: true } });
    center.store.putKey(plainKey, 'stored');
    if (step.fault === 'outage') center.store.partition();
    model.start(step);
    await this.launch();
    const problems = this.problems();
    if (problems.length > 0 || step.fault !== 'outage') return problems;
    center.store.heal();
    model.catchUp();
    await center.clock.advance(recoveryMs);
    return this.problems();
  }

  async stop(): Promise<void> {
    await finish(this.center.clock, this.application?.close());
    this.application = undefined;
  }

  private async launch(): Promise<void> {
    this.startError = undefined;
    this.application = new Application(this.center, this.declarations);
    try {
      await finish(this.center.clock, this.application.start());
    } catch (error) {
      if (!isStartError(error)) throw error;
      this.startError = error;
      await this.stop();
    }
    await this.center.clock.advance(settleMs);
  }

  private problems(): readonly string[] {
    const { application, model, startError } = this;
    const { running, started } = model;
    if (startError?.message.includes(secretText) === true) return ['the error of the start quotes a secret'];
    if (application === undefined)
      return running === undefined ? [] : [`the start has failed: ${startError?.message}`];
    const readers = application.readers();
    if (running === undefined)
      return [`the start must fail, but the classes have ${shown(readers['classes'])}`];
    const expected = {
      classes: model.classValues(running),
      isSecretPrinted: false,
      ConfigService: { ...ownValues, ...model.documentValues(running) },
      'current()': model.documentValues(running),
      registerAs: { ...ownValues, ...model.documentValues(started!) },
    };
    return [
      ...Object.entries(expected)
        .filter(([reader, value]) => !isDeepStrictEqual(readers[reader], value))
        .map(([reader, value]) => `${reader}: expected ${shown(value)}, got ${shown(readers[reader])}`),
      ...application.emitted
        .filter((text) => text !== 'stored')
        .map((text) => `value$: has emitted '${text}'`),
    ];
  }
}

function isStartError(error: unknown): error is Error {
  if (error instanceof AggregateError) return error.errors.every(isStartError);
  return isConclaveError(error) && startErrors.includes(error.code);
}

export function shown(value: unknown): string {
  return inspect(value, { depth: null, breakLength: Infinity, compact: true });
}
