import { type JobEvent } from '@conclave/center-api';
import { compare, op, type Operation, type Revision } from '@conclave/client';
import { type Scope } from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { audited, type AuditWrite, centerActor } from '../../platform/audit-log/audit-entry.js';
import { notDeleted } from '../../platform/namespace/deleted.js';
import { StoreClient } from '../../platform/runtime/runtime.js';
import { StoreWriter } from '../../platform/store/store-writer.js';
import {
  episodeRows,
  episodesPrefix,
  eventName,
  type JobMark,
  placeOf,
  type ScopeLog,
} from './episode-rows.js';
import { type EpisodeStep } from './episodes.js';

const eventsMax = 100;
const namesMax = 5;
/** A scope has ten events in a burst, then one per minute. Steps that wait are merged into a later event. */
const eventCostMs = 60_000;
const burstMs = 10 * eventCostMs;
const stepsMax = 1_000;
const putsPerOperation = 50;

export interface ScopeEpisodes {
  readonly scope: Scope;
  /** Of the log. */
  readonly revision: Revision;
  /** Undefined when a newer center has written it. */
  readonly log: ScopeLog | undefined;
  /** By key. */
  readonly marks: ReadonlyMap<string, JobMark | undefined>;
}

export type NamedStep = EpisodeStep & { readonly name: string };

/**
 * Stores the episodes of each scope's jobs, and audits their events, which also sends them to webhooks.
 *
 * Invariant: an event is audited once, because its transaction compares the scope's log and sets the jobs' marks.
 */
@Injectable()
export class JobEvents {
  constructor(
    private readonly client: StoreClient,
    private readonly writer: StoreWriter,
  ) {}

  /** Oldest first. */
  async list(scope: Scope): Promise<readonly JobEvent[]> {
    const row = await this.client.kv.get(episodeRows.log.key(scope));
    return (row && episodeRows.log.decode(row.text))?.events ?? [];
  }

  async read(scope: Scope): Promise<ScopeEpisodes> {
    const { entries } = await this.client.kv.range(episodesPrefix(scope), { prefix: true });
    const logKey = episodeRows.log.key(scope);
    const row = entries.find(({ key }) => key === logKey);
    const marks = entries.filter((entry) => entry !== row);
    return {
      scope,
      revision: row?.modRevision ?? 0n,
      log: row === undefined ? { busyUntil: 0, events: [] } : episodeRows.log.decode(row.text),
      marks: new Map(marks.map(({ key, text }) => [key, episodeRows.mark.decode(text)])),
    };
  }

  /** Writes nothing while the scope is over its rate, or if another center was first. The next check repeats it. */
  async record(
    { scope, revision, log }: ScopeEpisodes,
    due: readonly NamedStep[],
    now: number,
  ): Promise<void> {
    if (due.length === 0 || log === undefined || log.busyUntil >= now + burstMs) return;
    const steps = due.slice(0, stepsMax);
    const events = eventsOf(scope, steps, now);
    const next = {
      busyUntil: Math.max(log.busyUntil, now) + events.length * eventCostMs,
      events: [...log.events, ...events].slice(-eventsMax),
    };
    const key = episodeRows.log.key(scope);
    await this.writer.commit(
      [compare.modRevision(key).equals(revision), ...notDeleted(placeOf(scope))],
      [
        op.put(key, episodeRows.log.encode(next)),
        ...this.markWrites(scope, steps),
        ...events.map((event) => auditOf(scope, event)),
      ],
    );
  }

  private markWrites(scope: Scope, steps: readonly NamedStep[]): readonly Operation[] {
    const puts = steps.map(({ name, mark }) =>
      op.put(episodeRows.mark.key(scope, name), episodeRows.mark.encode(mark)),
    );
    return Array.from({ length: Math.ceil(puts.length / putsPerOperation) }, (_, at) =>
      this.writer.nested(puts.slice(at * putsPerOperation, (at + 1) * putsPerOperation)),
    );
  }
}

function eventsOf(scope: Scope, steps: readonly NamedStep[], at: number): readonly JobEvent[] {
  return [...new Set(steps.flatMap(({ event }) => event ?? []))].map((kind) => {
    const jobs = steps.filter(({ event }) => event === kind);
    const names = jobs.slice(0, namesMax).map(({ name }) => eventName(scope, name));
    return { at, kind, names, count: jobs.length };
  });
}

function auditOf(scope: Scope, { kind, names: [subject = ''], count }: JobEvent): AuditWrite {
  const jobs = { ...placeOf(scope), subject, detail: String(count) };
  return audited(
    centerActor,
    kind === 'recovered'
      ? { action: 'job-recovered', ...jobs }
      : { action: 'job-unhealthy', ...jobs, reason: kind },
  );
}
