import { type Instance as Listed, type InstanceExplanation } from '@conclave/center-api';
import { appRoute } from '../world/api.js';
import { envs, nameOf, restartOnlyPath, userOf, apps } from '../world/cast.js';
import { type Instance, type InstanceEvent, unknownRelease } from '../world/instance.js';
import { Checker } from './checker.js';

/** Within one lease TTL after faults stop, what the center reports about an instance equals what it runs. */
export class StatusIsTrue extends Checker {
  private checkedDisturbance = -1;
  /** By instance ID, for its latest process. */
  private readonly endings = new Map<
    string,
    { readonly env: string; readonly at: number; readonly isCrash: boolean }
  >();

  /** Only an instance that had a report, and could still write, has a certain outcome. */
  onInstance({ options, isCutOff }: Instance, { kind }: InstanceEvent): void {
    const { id, env } = options;
    if (kind === 'values') this.endings.delete(id);
    if (kind !== 'stop' && kind !== 'crash') return;
    const isCertain = this.model.hasReport(options) && !isCutOff && options.restarts === undefined;
    if (isCertain) this.endings.set(id, { env, at: this.world.time.now, isCrash: kind === 'crash' });
  }

  override async afterStep(): Promise<void> {
    const { disturbedUntil } = this.world;
    if (!this.isSettled || this.checkedDisturbance === disturbedUntil) return;
    this.checkedDisturbance = disturbedUntil;
    for (const env of envs) {
      const { result } = await this.world.api.call<Listed[]>('root', 'GET /instances', { env });
      if (result !== undefined && this.isSettled) this.compare(env, result);
      for (const instance of this.world.fleet.alive(env)) await this.checkExplanation(instance);
    }
  }

  /** The teams read the list too, so that the other checks see what it reveals. */
  override async atEnd(): Promise<void> {
    await this.afterStep();
    for (const env of envs) await this.checkMissing(env);
    const users = apps.map((app) => userOf(app, 'viewer'));
    await this.world.api.all(
      envs.flatMap((env) => users.map((user) => ({ user, route: 'GET /instances', params: { env } }))),
    );
  }

  private async checkMissing(env: string): Promise<void> {
    const { result = [] } = await this.world.api.call<Listed[]>('root', 'GET /instances', {
      env,
      missing: 'true',
    });
    for (const [id, { at, isCrash }] of [...this.endings].filter(([, each]) => each.env === env)) {
      const isMissing = result.some(({ instance, state }) => instance === id && state === 'missing');
      const age = this.world.time.now - at;
      if (isMissing && !isCrash) this.report('stopped-instance-missing', `${id} has stopped cleanly`);
      // The journal of a busy app can wait 30 s for its write budget.
      if (!isMissing && isCrash && age > 60_000 && age < 3_600_000)
        this.report('crashed-instance-vanished', `${id} has crashed, and is not listed`);
    }
  }

  private async checkExplanation(instance: Instance): Promise<void> {
    const { env, app, id } = instance.options;
    if (!instance.isResponsive || this.world.fleet.deployment(env, app).hasLostAccess) return;
    const { result } = await this.world.api.call<InstanceExplanation>(
      'root',
      `GET ${appRoute}/explain/instance`,
      { env, app, instance: id },
    );
    for (const [name, { values, used }] of result !== undefined && this.isSettled ? instance.running : []) {
      const { values: shown = [], gaps } = result!.namespaces.find((each) => nameOf(each) === name) ?? {};
      for (const path of gaps === undefined ? ['note', 'size', restartOnlyPath] : []) {
        const { value, withheld } = shown.find((each) => each.path === path) ?? {};
        if (withheld === undefined && value !== (path === restartOnlyPath ? used : values.get(path)))
          this.report('wrong-explanation', `${id} has another value at ${name} ${path} than is explained`);
      }
    }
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
