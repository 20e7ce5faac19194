import { integration } from '#integration';
import { Injectable, Module } from '@nestjs/common';
import assert from 'node:assert/strict';
import { releasedMode } from '../protocol.js';
import { type PoolResource, type Settings } from './integration.js';
import { track } from './journal.js';
import { reach, reached } from './milestones.js';

const { InjectPool, InjectSettings, Locked, LockedByBusyLock } = integration;

/** The requests to the store that background work needs to end. A close that does not wait for it needs fewer. */
const backgroundRequests = 30;

/** What every hook and handler does: take a lock, read configuration and use a resource. */
@Injectable()
export class Work {
  busyWait?: Promise<void>;

  constructor(
    @InjectSettings('orders') private readonly settings: Settings,
    @InjectPool() private readonly pool: PoolResource,
  ) {}

  perform(name: string): Promise<void> {
    return track(name, () => this.locked(name, () => this.query()));
  }

  /** The caller must hold a lock. */
  async query(): Promise<void> {
    assert.equal(this.settings.value.mode, releasedMode);
    assert.equal(process.env['MODE'], releasedMode);
    await this.pool.use(async (pool) => {
      await integration.verifyLock();
      assert.ok(pool.isOpen, 'the pool was closed under running work');
    });
  }

  /** Starts work that no hook awaits, and resolves when it holds its lock. */
  async startInBackground(): Promise<void> {
    const work = async (): Promise<void> => {
      reach('background work locked');
      await reached('background work may end');
      for (let count = 0; count < backgroundRequests; count++) await this.query();
    };
    const ended = track('background work', () => this.locked('background work', work), 'drained');
    await Promise.race([reached('background work locked'), ended]);
  }

  startBusyWait(): void {
    this.busyWait = track('busy wait', () => integration.verifyEndOfBusyWait(this.takeBusyLock()));
  }

  @Locked()
  async locked(_name: string, work: () => Promise<void>): Promise<void> {
    await work();
  }

  @LockedByBusyLock()
  async takeBusyLock(): Promise<void> {}
}

@Module({
  imports: [integration.settingsModule('orders'), integration.poolModule()],
  providers: [Work],
  exports: [Work],
})
export class WorkModule {}
