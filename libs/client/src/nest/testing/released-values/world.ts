import { type AppliedRelease, decodeInstance, instanceKey, type InstanceRow } from '@conclave/config-model';
import { FakeCenter } from '../../../config/testing/fake-center.js';
import { ConfigInvalidError, ConfigUnavailableError } from '../../../index.js';
import { Application, type Notification, type Observations, overrideFile } from './application.js';
import { History } from './history.js';
import {
  type Documents,
  firstReleases,
  type Namespace,
  namespaces,
  type Setup,
  type Step,
  type Values,
} from './scenario.js';
import { finish } from './virtual-time.js';

/** Long enough for the validator, the cache and the report. */
const settleMs = 2_000;
const overridePollMs = 5_000;
/** The status is true within one lease TTL after faults stop. */
const recoveryMs = 15_000;

/** What a step has caused. */
export interface Effects {
  readonly observations: Observations;
  readonly notifications: readonly Notification[];
  readonly warnings: readonly { readonly code: string; readonly message: string }[];
  readonly report: InstanceRow | undefined;
  /** The error of a registration that has failed. */
  readonly error: Error | undefined;
}

/** Performs steps on a store in memory and on the application. */
export class World {
  readonly history = new History();
  private readonly center = new FakeCenter();
  private readonly inspector = this.center.world.client();
  private readonly overrides: Partial<Record<Namespace, Values>> = {};
  private application: Application | undefined;
  private isOnline = true;
  private error: Error | undefined;

  constructor(private readonly setup: Setup) {
    for (const documents of firstReleases) this.release(documents);
  }

  get hasService(): boolean {
    return this.application?.hasService === true;
  }

  /** False for a step that would do nothing now. */
  permits(step: Step): boolean {
    const { application } = this;
    if (step.kind === 'register')
      return application !== undefined && !step.classes.some((name) => application.has(name));
    if (step.kind === 'rollback') return Object.keys(this.history.previous(step.names)).length > 0;
    return step.kind !== (this.isOnline ? 'recovery' : 'outage');
  }

  async perform(step: Step): Promise<Effects> {
    this.error = undefined;
    await this.act(step);
    await this.center.clock.advance(settleMs);
    const report = await this.report();
    const reported = namespaces.map((namespace) => [
      `report(${namespace})`,
      formatReport(report?.namespaces.get(`shop/${namespace}`)),
    ]);
    return {
      observations: {
        process: this.application === undefined ? 'none' : 'running',
        ...this.application?.observe(),
        ...(Object.fromEntries(reported) as Observations),
      },
      notifications: this.application?.notifications.splice(0) ?? [],
      warnings: this.center.warnings.splice(0),
      report,
      error: this.error,
    };
  }

  async close(): Promise<void> {
    await this.stop();
    await finish(this.center.clock, this.inspector.close());
  }

  private async act(step: Step): Promise<void> {
    const { center } = this;
    switch (step.kind) {
      case 'release':
        return this.release(step.documents);
      case 'rollback':
        return this.release(this.history.previous(step.names));
      case 'override':
        this.overrides[step.namespace] = step.values;
        center.overrides.set(overrideFile, JSON.stringify({ version: 1, entries: this.overrides }));
        return center.clock.advance(overridePollMs);
      case 'outage':
        this.isOnline = false;
        return center.store.partition();
      case 'recovery':
        this.isOnline = true;
        center.store.heal();
        return center.clock.advance(recoveryMs);
      case 'up':
        return this.application?.markUp();
      case 'register':
        return this.exitOnFailure(this.application?.register(step.classes));
      case 'start':
        await this.stop();
        if (step.cache === 'lost') center.cache.states.clear();
        this.application = new Application(center, this.setup);
        return this.exitOnFailure(this.application.start(step));
    }
  }

  private release(documents: Documents): void {
    this.history.add(documents);
    const drafts = Object.entries(documents).map(([name, values]) => {
      const bases = this.setup.dependents.some((each) => each === name) ? ['shop/base'] : [];
      return [name, { format: 'json', content: JSON.stringify(values), extends: bases }] as const;
    });
    this.center.publish(Object.fromEntries(drafts));
  }

  private async exitOnFailure(registration: Promise<void> | undefined): Promise<void> {
    try {
      await finish(this.center.clock, registration);
    } catch (error) {
      if (!isConfigError(error)) throw error;
      this.error = error;
      await this.stop();
    }
  }

  private async stop(): Promise<void> {
    await finish(this.center.clock, this.application?.close());
    this.application = undefined;
  }

  private async report(): Promise<InstanceRow | undefined> {
    if (!this.isOnline) return undefined;
    const entry = await this.inspector.kv.get(instanceKey({ env: 'dev', app: 'shop', instance: 'pod-1' }));
    return entry === null ? undefined : decodeInstance(entry.text);
  }
}

function isConfigError(error: unknown): error is Error {
  if (error instanceof AggregateError) return error.errors.every(isConfigError);
  return error instanceof ConfigInvalidError || error instanceof ConfigUnavailableError;
}

function formatReport(report: AppliedRelease | undefined): string {
  if (report === undefined) return 'none';
  const { state, release, running, awaitsRestart = [] } = report;
  const base = (state === 'rejected' ? running : report)?.extends?.get('shop/base')?.release ?? 0n;
  if (state === 'rejected') return `rejected ${release}, running ${running?.release} on base ${base}`;
  return `${state} ${release} on base ${base}${awaitsRestart.length > 0 ? ', restart needed' : ''}`;
}
