import { compare, op, type StateView } from '@conclave/client';
import { ConfigModelError, declaredRowKey } from '@conclave/config-model';
import { Injectable, type OnModuleDestroy, type OnModuleInit } from '@nestjs/common';
import { LRUCache } from 'lru-cache';
import { type Subscription } from 'rxjs';
import { CenterClock, DefectLog, StoreClient } from '../../platform/runtime/runtime.js';
import { type LiveRow, LiveRows, ofKind } from '../../platform/store/live-rows.js';
import { isOutage } from '../../platform/store/store-away.js';
import { type AppId, type Build, consideredBuilds, DeclaredBuilds } from './declared-builds.js';
import { DeclaredSecrets } from './declared-secrets.js';

const retentionMs = 30 * 24 * 60 * 60_000;
/** Reports beyond this number are deleted early, the oldest first. */
const buildsMax = 1_000;
/** A pass lists at most this many reports. The next pass continues with the rest. */
const listedMax = 5_000;

/**
 * Persists secret flags and deletes expired reports. It runs for an app when one of its instances starts, which is
 * when reports are added, so it needs no timer. Every write is conditional, so centers need no coordination.
 */
@Injectable()
export class BuildRetention implements OnModuleInit, OnModuleDestroy {
  private readonly seen = new LRUCache<string, true>({ max: 20_000 });
  private readonly queued = new Set<string>();
  private changes: Subscription | undefined;
  private last: Promise<void> = Promise.resolve();
  private isStopped = false;

  constructor(
    private readonly client: StoreClient,
    private readonly rows: LiveRows,
    private readonly builds: DeclaredBuilds,
    private readonly secrets: DeclaredSecrets,
    private readonly clock: CenterClock,
    private readonly defects: DefectLog,
  ) {}

  onModuleInit(): void {
    let isFirst = true;
    const next = ({ entries, changed }: StateView<LiveRow>): void => {
      const rows = [...(isFirst ? entries.keys() : changed)].flatMap((key) => entries.get(key)?.value ?? []);
      isFirst = false;
      for (const { key, row } of ofKind(rows, 'instance')) {
        if (row.build !== undefined) this.notice(key.id, row.build);
      }
    };
    // Requests to the center report a watch that the store denies.
    this.changes = this.rows.views$('instances').subscribe({ next, error: () => undefined });
  }

  onModuleDestroy(): void {
    this.isStopped = true;
    this.changes?.unsubscribe();
  }

  private notice({ env, app }: AppId, build: string): void {
    const name = JSON.stringify([env, app]);
    const day = Math.floor(this.clock.wall() / (retentionMs / 30));
    const sighting = `${name} ${day} ${build.slice(0, 255)}`;
    if (this.seen.has(sighting)) return;
    this.seen.set(sighting, true);
    if (this.queued.has(name)) return;
    this.queued.add(name);
    this.last = this.last.then(async () => {
      this.queued.delete(name);
      await this.pass({ env, app }).catch((error: unknown) => {
        this.seen.delete(sighting);
        if (!this.isStopped && !isOutage(error)) this.defects.report(error);
      });
    });
  }

  private async pass(id: AppId): Promise<void> {
    if (this.isStopped) return;
    const listed = await this.builds.list(id, listedMax, 'ascend');
    if (listed.length === 0) return;
    const oldest = this.clock.wall() - retentionMs;
    for (let start = 0; start < listed.length && !this.isStopped; start += consideredBuilds) {
      const builds = await this.builds.read(listed.slice(start, start + consideredBuilds));
      // Finding the running builds reads every instance, and each start of the center makes a pass for every app.
      const hasOld = builds.some(({ row }) => row !== undefined && row.reportedAt < oldest);
      const running = hasOld ? await this.runningKeys(id) : new Set();
      // The flags are stored before any report with them is deleted.
      await this.secrets.persist(id, builds);
      for (const [at, build] of builds.entries()) {
        const isExcess = listed.length - (start + at) > buildsMax;
        // An unreadable row may have a newer format, so only the limit deletes it.
        const isExpired = build.row !== undefined && build.row.reportedAt < oldest && !running.has(build.key);
        if ((isExcess || isExpired) && build.key !== listed.at(-1)?.key) await this.delete(build);
      }
    }
  }

  private async runningKeys({ env, app }: AppId): Promise<ReadonlySet<string | undefined>> {
    const instances = ofKind(await this.rows.read('instances'), 'instance');
    const own = instances.filter(({ key: { id } }) => id.env === env && id.app === app);
    return new Set(own.map(({ row }) => buildKey({ env, app }, row.build)));
  }

  private async delete({ key, modRevision }: Build): Promise<void> {
    await this.client.kv.txn().if(compare.modRevision(key).equals(modRevision)).do(op.delete(key)).commit();
  }
}

/** The key of a build's report; undefined for an older SDK and for a malformed name. */
export function buildKey({ env, app }: AppId, build: string | undefined): string | undefined {
  try {
    return build === undefined ? undefined : declaredRowKey(env, app, build);
  } catch (error) {
    if (error instanceof ConfigModelError) return undefined;
    throw error;
  }
}
