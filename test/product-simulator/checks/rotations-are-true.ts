import { type Progress, type Rotation } from '@conclave/center-api';
import { Secret } from '../model/values.js';
import { ns, paramsOf } from '../world/api.js';
import { type Place } from '../world/cast.js';
import { type Instance } from '../world/instance.js';
import { Checker } from './checker.js';

/** The center calls a replaced password closed only when no running instance has a pool with it. */
export class RotationsAreTrue extends Checker {
  /** The center cannot know an instance before its first report. */
  private readonly known = new WeakSet<Instance>();

  override async afterStep(): Promise<void> {
    if (!this.world.hasResources) return;
    for (const instance of this.world.fleet.alive()) {
      if (this.model.hasReport(instance.options)) this.known.add(instance);
      if (!this.known.has(instance)) continue;
      for (const name of new Set([...(instance.pools?.open ?? [])].map((pool) => pool.name)))
        await this.check(instance, { env: instance.options.env, name });
    }
  }

  private async check(instance: Instance, place: Place): Promise<void> {
    if (!this.usesEarlier(instance, place)) return;
    const rotation = await this.currentRotation(place);
    const isClosed = rotation !== undefined && rotation.open + rotation.unconfirmed === 0;
    if (isClosed && this.usesEarlier(instance, place))
      this.report(
        'closed-while-in-use',
        `${instance.options.id} has a pool with an earlier password of ${place.name}`,
      );
  }

  /** A rollout or a trial gives an instance a later password, so those times are left out. */
  private usesEarlier({ pools, state }: Instance, { env, name }: Place): boolean {
    const { published } = this.model;
    const cleartext = (value: unknown): unknown => (value instanceof Secret ? value.cleartext : value);
    const current = cleartext(published.document(env, name)?.values.get('password'));
    const earlier = this.model.releases({ env, name }).map(({ values }) => cleartext(values.get('password')));
    const isEarlier = (password: unknown): boolean => password !== current && earlier.includes(password);
    const open = [...(pools?.open ?? [])].filter((pool) => pool.name === name);
    return (
      state === 'running' && published.grays.size === 0 && open.some(({ password }) => isEarlier(password))
    );
  }

  private async currentRotation(place: Place): Promise<Rotation | undefined> {
    const { result } = await this.world.api.call<Progress>('root', `GET ${ns}/progress`, paramsOf(place));
    const release = this.model.published.document(place.env, place.name)?.release;
    return result?.rotations?.find((each) => each.path === 'password' && each.release === release);
  }
}
