import { type Progress } from '@conclave/center-api';
import { type Commit } from '../model/model.js';
import { harmsOf } from '../world/builds.js';
import { nameOf, ownNamespaces } from '../world/cast.js';
import { type Pod } from '../world/pod.js';
import { Checker, settleMs } from './checker.js';

interface Reported {
  readonly state?: string;
  readonly outcome?: { readonly state: string };
  readonly extends?: Readonly<Record<string, Reported>>;
}

interface Row {
  readonly starting?: true;
  readonly stopping?: true;
  readonly health?: { readonly state: string };
  readonly namespaces: Readonly<Record<string, Reported>>;
}

/** Longer than a crash, the supervisor's delay and the slowest start. */
const recoveryMs = 100_000;

/** Only an instance that is up confirms or fails a release, and a fleet that is only starting has not applied one. */
export class PhasesAreTrue extends Checker {
  /** When an instance that had been up was last known to run. */
  private servedAt = -Infinity;

  override onCommit({ writes }: Commit): void {
    for (const pod of this.world.pods) {
      const { env, app, id } = pod.options;
      if (pod.phase === 'ended') continue;
      if (pod.hasBeenUp || pod.phase === 'stopping') this.servedAt = Infinity;
      const text = writes.get(this.model.reportKey(env, app, id));
      if (text !== undefined) this.checkReport(pod, JSON.parse(text) as Row);
    }
  }

  override async afterStep(): Promise<void> {
    const { pods, time } = this.world;
    const isStarting = (): boolean => pods.every(({ phase }) => phase === 'starting' || phase === 'ended');
    this.servedAt = isStarting() ? Math.min(this.servedAt, time.now) : Infinity;
    // A change of leader extends the lease of a crashed instance's report.
    if (time.now < this.servedAt + 2 * settleMs) return;
    for (const progress of await this.progress())
      if (progress.applied > 0 && isStarting())
        this.report('applied-while-starting', `${nameOf(progress)} counts as applied, and no instance is up`);
  }

  override async atEnd(): Promise<void> {
    await this.world.time.advance(recoveryMs);
    await this.afterStep();
    const alive = this.world.pods.filter(({ phase }) => phase !== 'ended');
    const isHarmful = this.world.pods.some(({ options: { env, app, id } }) =>
      ownNamespaces(app).some((name) => harmsOf(this.model.published.effective(env, name, id)).length > 0),
    );
    for (const progress of isHarmful ? [] : await this.progress())
      if (progress.applied !== alive.length || progress.pending + progress.rejected > 0)
        this.report(
          'fleet-not-recovered',
          `${nameOf(progress)} is applied on ${progress.applied} of ${alive.length} instances`,
        );
  }

  private async progress(): Promise<readonly Progress[]> {
    if (this.world.pods.length === 0) return [];
    const { env, app } = this.world.pods[0].options;
    const { result = [] } = await this.world.api.call<Progress[]>('root', 'GET /progress', { env });
    return result.filter((each) => ownNamespaces(app).includes(nameOf(each)));
  }

  private checkReport({ options: { id }, hasBeenUp, wasHarmed }: Pod, row: Row): void {
    const documents = Object.values(row.namespaces).flatMap((own) => [
      own,
      ...Object.values(own.extends ?? {}),
    ]);
    const states = [row.health?.state, ...documents.flatMap(({ state, outcome }) => [state, outcome?.state])];
    if (!hasBeenUp && (states.includes('working') || (row.starting ?? row.stopping) === undefined))
      this.report('up-too-early', `${id} reports that it is up or works, before its start has ended`);
    const failure = states.find((state = '') =>
      ['failed', 'rejected', 'failing', 'unhealthy'].includes(state),
    );
    if (failure !== undefined && !wasHarmed)
      this.report(
        'failure-while-not-up',
        `${id} reports '${failure}', and nothing has failed while it was up`,
      );
  }
}
