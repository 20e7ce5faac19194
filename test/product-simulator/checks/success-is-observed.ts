import { type Progress } from '@conclave/center-api';
import { type Commit } from '../model/model.js';
import { nameOf, envs } from '../world/cast.js';
import { type Instance } from '../world/instance.js';
import { Checker } from './checker.js';

interface Reported {
  readonly release: string;
  readonly sha256: string;
  readonly outcome?: { readonly state: string; readonly cause?: string };
}

/** A release works on an instance only after its handler has succeeded with it, and a failure is counted. */
export class SuccessIsObserved extends Checker {
  private checkedDisturbance = -1;

  override onCommit({ writes }: Commit): void {
    if (!this.world.hasHandlers) return;
    for (const instance of this.world.fleet.alive()) {
      const { env, app, id } = instance.options;
      const text = writes.get(this.model.reportKey(env, app, id));
      if (text !== undefined) this.checkReport(instance, text);
    }
  }

  override async afterStep(): Promise<void> {
    const { disturbedUntil, hasHandlers, fleet, api } = this.world;
    if (!hasHandlers || !this.isSettled || this.checkedDisturbance === disturbedUntil) return;
    this.checkedDisturbance = disturbedUntil;
    for (const env of envs) {
      const failing = fleet
        .alive(env)
        .filter((each) => each.isResponsive && each.handlers?.hasFailed === true);
      if (failing.length === 0) continue;
      const { result } = await api.call<Progress[]>('root', 'GET /progress', { env });
      if (result !== undefined && this.isSettled)
        for (const instance of failing) this.checkCounted(instance, result);
    }
  }

  override atEnd(): Promise<void> {
    return this.afterStep();
  }

  private checkReport({ options: { id }, handlers }: Instance, text: string): void {
    const { namespaces } = JSON.parse(text) as { namespaces: Record<string, Reported> };
    for (const [name, { release, sha256, outcome }] of Object.entries(namespaces)) {
      if (outcome?.state === 'working' && handlers?.isUnfinished(name, release, sha256) === true)
        this.report(
          'working-without-success',
          `${id} reports that release ${release} of ${name} works, before its handler has succeeded`,
        );
      if (outcome?.state === 'failed' && outcome.cause === 'handler' && handlers?.hasEverFailed !== true)
        this.report(
          'failure-without-cause',
          `${id} reports a failed handler for ${name}, and none has failed`,
        );
    }
  }

  private checkCounted({ options, handlers }: Instance, all: readonly Progress[]): void {
    const { id, env, app } = options;
    if (this.world.fleet.deployment(env, app).hasLostAccess) return;
    for (const name of handlers?.failedByOwnRelease ?? []) {
      const laggards = all.find((each) => nameOf(each) === name)?.laggards;
      // An instance that rejects a newer release of a base reports that instead.
      const isListed = laggards?.some(({ instance }) => instance.startsWith(id)) ?? true;
      if (
        !isListed &&
        !this.world.fleet.alive(env, app).some((each) => each.options.id === id && each.isRejecting)
      )
        this.report(
          'failure-not-counted',
          `the handler of ${id} has failed for ${name}, which counts as applied`,
        );
    }
  }
}
