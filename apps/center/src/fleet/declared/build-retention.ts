import { compare, op, type StateView } from '@conclave/client';
import { ConfigModelError, declaredRowKey } from '@conclave/config-model';
import { Injectable, type OnModuleInit } from '@nestjs/common';
import { LRUCache } from 'lru-cache';
import { map } from 'rxjs';
import { Jobs } from '../../platform/jobs/jobs.js';
import { entriesUpTo } from '../../platform/runtime/cache-limit.js';
import { KeyedQueue } from '../../platform/runtime/keyed-queue.js';
import { CenterClock } from '../../platform/runtime/runtime.js';
import { type LiveRow, LiveRows, ofKind } from '../../platform/store/live-rows.js';
import { StoreWriter } from '../../platform/store/store-writer.js';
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
export class BuildRetention implements OnModuleInit {
  private readonly seen = new LRUCache<string, true>(entriesUpTo(20_000));
  /** A center's start makes a pass for every app. One at a time, they need little memory. */
  private readonly passes = new KeyedQueue();

  constructor(
    private readonly writer: StoreWriter,
    private readonly rows: LiveRows,
    private readonly builds: DeclaredBuilds,
    private readonly secrets: DeclaredSecrets,
    private readonly clock: CenterClock,
    private readonly jobs: Jobs,
  ) {}

  onModuleInit(): void {
    this.jobs.add<AppId>({
      name: 'build-retention',
      trigger: () =>
        this.rows.views$('instances').pipe(map((view, at) => this.appsWithNewBuild(view, at === 0))),
      keyOf: ({ env, app }) => JSON.stringify([env, app]),
      run: (id) => this.passes.run('', () => this.pass(id)),
    });
  }

  /** A running build counts as new once a day. */
  private appsWithNewBuild({ entries, changed }: StateView<LiveRow>, isFirst: boolean): readonly AppId[] {
    const rows = [...(isFirst ? entries.keys() : changed)].flatMap((key) => entries.get(key)?.value ?? []);
    const day = Math.floor(this.clock.wall() / (retentionMs / 30));
    return ofKind(rows, 'instance').flatMap(
      ({
        key: {
          id: { env, app },
        },
        row: { build },
      }) => {
        const sighting = JSON.stringify([env, app, day, build?.slice(0, 255)]);
        if (build === undefined || this.seen.has(sighting)) return [];
        this.seen.set(sighting, true);
        return [{ env, app }];
      },
    );
  }

  private async pass(id: AppId): Promise<void> {
    const listed = await this.builds.list(id, listedMax, 'ascend');
    if (listed.length === 0) return;
    const oldest = this.clock.wall() - retentionMs;
    for (let start = 0; start < listed.length; start += consideredBuilds) {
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
    await this.writer.commit([compare.modRevision(key).equals(modRevision)], [op.delete(key)]);
  }
}

/** The key of a build's report; undefined for a missing or malformed name. */
export function buildKey({ env, app }: AppId, build: string | undefined): string | undefined {
  try {
    return build === undefined ? undefined : declaredRowKey(env, app, build);
  } catch (error) {
    if (error instanceof ConfigModelError) return undefined;
    throw error;
  }
}
