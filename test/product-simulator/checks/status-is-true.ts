import { type Instance as Listed } from '@conclave/center-api';
import { envs, nameOf, restartOnlyPath, userOf, apps } from '../world/cast.js';
import { type Instance, unknownRelease } from '../world/instance.js';
import { Checker } from './checker.js';

/** Within one lease TTL after faults stop, what the center reports about an instance equals what it runs. */
export class StatusIsTrue extends Checker {
  private checkedDisturbance = -1;

  override async afterStep(): Promise<void> {
    const { disturbedUntil } = this.world;
    if (!this.isSettled || this.checkedDisturbance === disturbedUntil) return;
    this.checkedDisturbance = disturbedUntil;
    for (const env of envs) {
      const { result } = await this.world.api.call<Listed[]>('root', 'GET /instances', { env });
      if (result !== undefined && this.isSettled) this.compare(env, result);
    }
  }

  /** The teams read the list too, so that the other checks see what it reveals. */
  override async atEnd(): Promise<void> {
    await this.afterStep();
    const users = apps.map((app) => userOf(app, 'viewer'));
    await this.world.api.all(
      envs.flatMap((env) => users.map((user) => ({ user, route: 'GET /instances', params: { env } }))),
    );
  }

  private compare(env: string, listed: readonly Listed[]): void {
    const alive = this.world.fleet.alive(env);
    for (const { instance } of listed.filter((each) => each.instance.includes('-pod-'))) {
      if (!alive.some(({ options }) => instance.startsWith(options.id)))
        this.report('ended-instance-listed', `${instance} has ended`);
    }
    for (const instance of alive.filter(({ isResponsive }) => isResponsive)) {
      const { id, app } = instance.options;
      const entry = listed.find((each) => each.instance.startsWith(id));
      if (entry === undefined) this.report('instance-missing', `${id} runs, and is not listed`);
      else if (!this.world.fleet.deployment(env, app).hasLostAccess) this.compareNamespaces(instance, entry);
    }
  }

  private compareNamespaces(
    { options: { id }, running, status, startup }: Instance,
    { namespaces }: Listed,
  ): void {
    for (const [name, { release, values, used }] of running) {
      const shown = namespaces.find((each) => nameOf(each) === name);
      const state = status.get(name)?.state;
      const awaitsRestart = used !== values.get(restartOnlyPath);
      if (startup.has(name) && used !== startup.get(name))
        this.report('startup-value-changed', `${id} has applied a restart-only key of ${name}`);
      else if (state === 'applied' && awaitsRestart !== (shown?.awaitsRestart !== undefined))
        this.report(
          'wrong-restart-state',
          `${id} ${awaitsRestart ? 'needs a' : 'needs no'} restart for ${name}`,
        );
      const shownRelease = state === 'rejected' ? shown?.keptRelease : shown?.release;
      if (shown?.state !== state)
        this.report(
          state === 'rejected' ? 'rejection-not-shown' : 'wrong-state',
          `${name} is ${state} on ${id}, and shown as ${shown?.state}`,
        );
      else if (shownRelease !== release && release !== unknownRelease)
        this.report(
          'wrong-release',
          `${id} runs release ${release} of ${name}, and is shown with ${shownRelease}`,
        );
    }
  }
}
