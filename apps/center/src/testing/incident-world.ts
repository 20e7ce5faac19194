import {
  type CreateRestore,
  type RestoreOutcome,
  type Timeline,
  type TimelineQuery,
} from '@conclave/center-api';
import { Principal } from '../platform/access/principal.js';
import { ProtectionService } from '../release/approval/protection.service.js';
import { RestoreService } from '../release/restore/restore.service.js';
import { TimelineService } from '../release/timeline/timeline.service.js';
import { SecretWorld } from './secret-world.js';
import { idOf, root, Teams } from './teams.js';
import { openTestCenter, type TestCenterOptions, userWith } from './test-center.js';

export const shop = { env: 'prod', app: 'shop' };
export const responder = userWith('responder', 'config:releaser:prod/shop/*');
export const lead = userWith('lead', 'config:releaser:prod/shop/*');
export const onBase = { extends: ['platform/pub'] };

/** The app `shop`, and another team's public base, in a center whose clock moves with each release. */
export class IncidentWorld extends SecretWorld {
  now = 1_800_000_000_000;
  teams!: Teams;

  static override async open(options: Partial<TestCenterOptions> = {}): Promise<IncidentWorld> {
    const world = new IncidentWorld();
    world.addMasterKey();
    world.center = await openTestCenter(world.client, {
      wall: () => world.now,
      keyring: { file: world.keyring },
      ...options,
    });
    world.teams = new Teams(world.center);
    await world.teams.create('shop/main', 'shop/base', 'platform/pub');
    return world;
  }

  /** @returns the time of the release (resolves). */
  async publish(
    name: string,
    content: string,
    {
      secrets = {},
      ...settings
    }: Parameters<Teams['save']>[2] & { readonly secrets?: Readonly<Record<string, string>> } = {},
  ): Promise<number> {
    this.now += 1_000;
    await this.teams.save(name, content, settings);
    for (const [path, value] of Object.entries(secrets)) await this.set(idOf(name), path, value);
    await this.center.releases.release(root, { env: 'prod', documents: [idOf(name)], skipUnchanged: true });
    await this.conclave.settle();
    return this.now;
  }

  restore(at: number, options: Partial<CreateRestore> = {}, by = responder): Promise<RestoreOutcome> {
    this.now += 1_000;
    return this.center.app.get(RestoreService).restore(by, { ...shop, at, ...options });
  }

  async undo(name: string, by = root): Promise<void> {
    this.now += 1_000;
    await this.center.rollbacks.rollback(by, idOf(name));
  }

  timeline(query: TimelineQuery = {}, by = responder): Promise<Timeline> {
    return this.center.app.get(TimelineService).read(by, shop, query);
  }

  async protect(allowsEmergency?: boolean, isProtected = true): Promise<void> {
    const administrator = new Principal('root', Principal.anybody.grants, true);
    await this.center.app.get(ProtectionService).set(administrator, 'prod', isProtected, allowsEmergency);
  }

  override async close(): Promise<void> {
    await this.center.close();
    await super.close();
  }
}
