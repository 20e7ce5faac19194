import { type Progress } from '@conclave/center-api';
import { type Commit } from '../model/model.js';
import { type Published } from '../model/published.js';
import { Secret } from '../model/values.js';
import { ns, paramsOf } from '../world/api.js';
import { type Place } from '../world/cast.js';
import { type Instance } from '../world/instance.js';
import { Checker } from './checker.js';

/** The password that the current release of a namespace has replaced. */
interface Replacement extends Place {
  readonly release: string;
  readonly password: unknown;
}

interface Revocation extends Replacement {
  /** The center cannot know an instance before its first report. */
  readonly unknown: ReadonlySet<Instance>;
  /** True when another document still had the password. */
  readonly hasCopy: boolean;
}

/** Revokes a password as soon as the center allows it. From then on, no running instance may have a pool with it. */
export class RotationsAreTrue extends Checker {
  private readonly known = new WeakSet<Instance>();
  /** By `env/app/namespace`. */
  private readonly replacements = new Map<string, Replacement>();
  private revocations: readonly Revocation[] = [];

  override onCommit({ released, before, after }: Commit): void {
    for (const { env, name } of released) {
      const [was, is] = [before, after].map((state) => state.document(env, name));
      const password = cleartext(was?.values.get('password'));
      if (is === undefined || password === undefined || password === cleartext(is.values.get('password')))
        this.replacements.delete(`${env}/${name}`);
      else this.replacements.set(`${env}/${name}`, { env, name, release: is.release, password });
    }
    // A user who releases a revoked password again, as by a rollback, must first restore that login.
    this.revocations = this.revocations.filter((each) => holders(after, each) <= holders(before, each));
  }

  override async afterStep(): Promise<void> {
    if (!this.world.hasResources) return;
    for (const instance of this.world.fleet.alive())
      if (this.model.hasReport(instance.options)) this.known.add(instance);
    for (const [location, replacement] of [...this.replacements]) await this.revoke(location, replacement);
    for (const revocation of this.revocations) this.check(revocation);
  }

  override atEnd(): Promise<void> {
    return this.afterStep();
  }

  private async revoke(location: string, replacement: Replacement): Promise<void> {
    const instances = this.world.fleet.alive(replacement.env);
    if (instances.length === 0 || this.model.published.grays.size > 0) return;
    const unknown = new Set(instances.filter((instance) => !this.known.has(instance)));
    const { result } = await this.world.api.call<Progress>(
      'root',
      `GET ${ns}/progress`,
      paramsOf(replacement),
    );
    const rotation = result?.rotations?.find(({ path }) => path === 'password');
    if (rotation?.release !== replacement.release || rotation.open + rotation.unconfirmed > 0) return;
    if (this.replacements.get(location) !== replacement) return;
    this.replacements.delete(location);
    this.world.note(`the password before release ${replacement.release} of ${location} is revoked`);
    const hasCopy = holders(this.model.published, replacement) > 0;
    this.revocations = [...this.revocations, { ...replacement, unknown, hasCopy }];
  }

  private check({ env, name, release, password, unknown, hasCopy }: Revocation): void {
    for (const instance of this.world.fleet.alive(env)) {
      const { pools, state, options } = instance;
      if (pools === undefined || state !== 'running' || unknown.has(instance)) continue;
      const having = [...pools.open, ...pools.closed].filter((pool) => pool.password === password);
      // Only a process that had the password from this namespace can recognize a copy.
      if (hasCopy && !having.some((pool) => pool.name === name)) continue;
      if (having.some((pool) => pools.open.has(pool)))
        this.report(
          'revoked-while-in-use',
          `${options.id} has a pool with the password that release ${release} of ${name} replaced`,
        );
    }
  }
}

function cleartext(value: unknown): unknown {
  return value instanceof Secret ? value.cleartext : value;
}

/** The number of documents of an environment that give instances this password. */
function holders({ current, grays }: Published, { env, password }: Replacement): number {
  const documents = [...current, ...[...grays.values()].map((gray) => [gray.location, gray] as const)];
  return documents.filter(
    ([location, { values }]) =>
      location.startsWith(`${env}/`) && cleartext(values.get('password')) === password,
  ).length;
}
