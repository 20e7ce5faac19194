import { type FleetEvent } from '@conclave/center-api';
import { type Entry, op, type Operation, type RangeOptions } from '@conclave/client';
import { rowVersion } from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { StoreClient } from '../../platform/runtime/runtime.js';
import { type AppId } from '../declared/declared-builds.js';
import { appPath, type FleetRow, FleetRows } from '../instance/fleet-rows.js';
import { decodeState, lastEvents } from './journal-state.js';

export const fleetEventsRoot = '/conclave/fleet-events/';
/** For each app in each environment. */
export const eventsMax = 500;
/** Below etcd's default limit of 128 operations. */
const readsPerTransaction = 100;

export interface EventRange {
  /** Inclusive, in milliseconds since the Unix epoch. */
  readonly since?: number | undefined;
  /** Exclusive. */
  readonly until?: number | undefined;
  readonly limit: number;
}

/** The stored events of each app's instances. */
@Injectable()
export class FleetEvents {
  private readonly lastTimes = new WeakMap<FleetRow, number>();

  constructor(
    private readonly client: StoreClient,
    private readonly rows: FleetRows,
  ) {}

  /** The newest first. An event keeps its `id` and `at` while later changes are merged into it. */
  async list(
    env: string,
    app: string,
    { since = 0, until = Infinity, limit }: EventRange,
  ): Promise<readonly (FleetEvent & { readonly id: string })[]> {
    if (limit < 1 || timeSegment(since) >= timeSegment(until)) return [];
    const prefix = fleetEventsRoot + appPath({ env, app });
    const { entries } = await this.client.kv.range(prefix + timeSegment(since), {
      rangeEnd: prefix + timeSegment(until),
      limit: Math.min(limit, eventsMax),
      sort: { by: 'key', order: 'descend' },
    });
    return entries
      .flatMap(({ text }) => decodeEvent(text) ?? [])
      .map((event) => ({ id: idOf(event), ...event }));
  }

  /**
   * The newest events of several apps. It compares keys first, so that it reads only the values that it returns, and it
   * stops at the first app whose events are all older.
   *
   * @param omitted a kind to leave out. Its events do not count toward the limit.
   */
  async listAll(
    env: string,
    apps: readonly string[],
    { since = 0, until = Infinity, limit }: EventRange,
    omitted?: FleetEvent['kind'],
  ): Promise<readonly (FleetEvent & { readonly id: string; readonly app: string })[]> {
    if (limit < 1 || timeSegment(since) >= timeSegment(until)) return [];
    const recent = (await this.latest(env, new Set(apps))).filter(({ at }) => at >= since);
    const perApp = omitted === undefined ? limit : eventsMax;
    const options = { limit: perApp, keysOnly: true, sort: { by: 'key', order: 'descend' } } as const;
    let newest: { readonly key: string; readonly app: string; readonly id: string }[] = [];
    for (let from = 0; from < recent.length; from += readsPerTransaction) {
      if (recent[from]!.at < parseInt(newest[limit - 1]?.id ?? '0', 10)) break;
      const batch = recent
        .slice(from, from + readsPerTransaction)
        .map(({ app }) => ({ app, prefix: fleetEventsRoot + appPath({ env, app }) }));
      const keys = await this.readAll(
        batch.map(({ prefix }) => ({
          ...options,
          key: prefix + timeSegment(since),
          rangeEnd: prefix + timeSegment(until),
        })),
      );
      const found = batch.flatMap(({ app, prefix }, at) =>
        keys[at]!.filter(({ key }) => omitted === undefined || !key.endsWith(`-${omitted}`))
          .slice(0, limit)
          .map(({ key }) => ({ key, app, id: key.slice(prefix.length) })),
      );
      newest = [...newest, ...found].sort((a, b) => (a.id + a.app < b.id + b.app ? 1 : -1)).slice(0, limit);
    }
    const rows = await this.readAll(newest.map(({ key }) => ({ key })));
    return newest.flatMap(({ app, id }, at) =>
      rows[at]!.flatMap(({ text }) => decodeEvent(text) ?? []).map((event) => ({ id, app, ...event })),
    );
  }

  /** The time of each app's last event, newest first. An app's state is written together with its events. */
  private async latest(
    env: string,
    apps: ReadonlySet<string>,
  ): Promise<readonly { readonly app: string; readonly at: number }[]> {
    const found: { app: string; at: number }[] = [];
    for (const { value } of (await this.rows.view()).entries.values()) {
      if (value.kind !== 'state' || value.id.env !== env || !apps.has(value.id.app)) continue;
      if (!this.lastTimes.has(value)) this.lastTimes.set(value, lastEventAt(value.text));
      found.push({ app: value.id.app, at: this.lastTimes.get(value)! });
    }
    return found.sort((a, b) => b.at - a.at);
  }

  private async readAll(
    reads: readonly (RangeOptions & { readonly key: string })[],
  ): Promise<readonly (readonly Entry[])[]> {
    const found: (readonly Entry[])[] = [];
    for (let from = 0; from < reads.length; from += readsPerTransaction) {
      const { results } = await this.client.kv
        .txn()
        .do(
          ...reads
            .slice(from, from + readsPerTransaction)
            .map(({ key, ...options }) => op.range(key, options)),
        )
        .commit();
      found.push(...results.map((result) => (result.kind === 'range' ? result.entries : [])));
    }
    return found;
  }

  /** The operations that store events, and delete the oldest to make room for the `added` new ones among them. */
  async writes(id: AppId, events: readonly FleetEvent[], added: number): Promise<readonly Operation[]> {
    const prefix = fleetEventsRoot + appPath(id);
    const rows = new Map(events.map((event) => [prefix + idOf(event), { version: rowVersion, ...event }]));
    const puts = [...rows].map(([key, row]) => op.put(key, JSON.stringify(row)));
    if (added === 0) return puts;
    const oldest = await this.client.kv.range(prefix, { prefix: true, keysOnly: true, limit: 2 * rows.size });
    const excess = Math.max(0, Number(oldest.count) + added - eventsMax);
    const pruned = oldest.entries.filter(({ key }) => !rows.has(key)).slice(0, excess);
    return [...puts, ...pruned.map(({ key }) => op.delete(key))];
  }
}

/** -1 without events. An unreadable state can have any, and the journal's job reports it. */
function lastEventAt(state: string): number {
  try {
    return Math.max(...lastEvents(decodeState('', state, 0n).observed).map((event) => event?.at ?? -1));
  } catch {
    return Number.MAX_SAFE_INTEGER;
  }
}

function idOf({ at, kind }: FleetEvent): string {
  return `${timeSegment(at)}-${kind}`;
}

function timeSegment(time: number): string {
  return String(Math.ceil(Math.min(Math.max(time, 0), Number.MAX_SAFE_INTEGER))).padStart(16, '0');
}

/** Undefined for a malformed row or a newer format. */
function decodeEvent(text: string): FleetEvent | undefined {
  try {
    const { version, ...event } = JSON.parse(text) as FleetEvent & { readonly version: unknown };
    const hasNumbers = [event.at, event.lastAt, event.count].every(Number.isSafeInteger);
    return version === rowVersion && hasNumbers && Array.isArray(event.instances) ? event : undefined;
  } catch {
    return undefined;
  }
}
