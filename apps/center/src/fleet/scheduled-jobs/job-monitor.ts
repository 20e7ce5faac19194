import { type JobProblemKind } from '@conclave/center-api';
import { compare, op } from '@conclave/client';
import { jobExpiresAt, jobRows, type Scope, scopePrefix, scopesRoot } from '@conclave/config-model';
import { Injectable, type OnModuleInit } from '@nestjs/common';
import { exhaustMap, startWith } from 'rxjs';
import { Jobs } from '../../platform/jobs/jobs.js';
import { CenterClock, StoreClient } from '../../platform/runtime/runtime.js';
import { every } from '../../platform/runtime/timing.js';
import { StoreWriter } from '../../platform/store/store-writer.js';
import { Tombstones } from '../../platform/store/tombstones.js';
import { ConfiguredPrefixes } from '../coordination/configured-prefixes.js';
import { NameFinder } from '../coordination/name-finder.js';
import { episodeRows, placeOf } from './episode-rows.js';
import { nextStep } from './episodes.js';
import { JobEvents, type NamedStep, type ScopeEpisodes } from './job-events.js';
import { problemsOf } from './job-problems.js';
import { JobReader, type StoredJob } from './job-reader.js';
import { scheduleRange, scopesWith } from './schedule-scopes.js';

const checkMs = 15_000;
const staleMs = 4 * checkMs;
const deletionsMax = 50;

export type JobCondition = JobProblemKind | 'ok' | 'unreadable';

export interface ScopeConditions {
  readonly scope: Scope;
  /** One for each job. */
  readonly conditions: readonly JobCondition[];
}

/**
 * Checks the jobs of all scopes, reports their problems and deletes expired records. It polls, because an overdue
 * job writes nothing, and a watch of the scopes would also receive every lock.
 */
@Injectable()
export class JobMonitor implements OnModuleInit {
  /** By scope prefix. `at` is the time of the last check, or of the discovery before the first one. */
  private checked = new Map<string, ScopeConditions & { readonly at: number }>();

  constructor(
    private readonly client: StoreClient,
    private readonly clock: CenterClock,
    private readonly writer: StoreWriter,
    private readonly prefixes: ConfiguredPrefixes,
    private readonly finder: NameFinder,
    private readonly reader: JobReader,
    private readonly events: JobEvents,
    private readonly tombstones: Tombstones,
    private readonly jobs: Jobs,
  ) {}

  onModuleInit(): void {
    this.jobs.add<Scope>({
      name: 'scheduled-jobs',
      trigger: () =>
        every(this.clock, checkMs).pipe(
          startWith(undefined),
          exhaustMap(() => this.discover()),
        ),
      keyOf: scopePrefix,
      run: (scope) => this.check(scope),
    });
  }

  /** The results of the last checks; undefined while some are out of date. */
  conditions(): readonly ScopeConditions[] | undefined {
    const scopes = [...this.checked.values()];
    const oldest = this.clock.wall() - staleMs;
    return scopes.length > 0 && scopes.every(({ at }) => at >= oldest) ? scopes : undefined;
  }

  private async discover(): Promise<readonly Scope[]> {
    const [scoped, keyPrefixes, deletions] = await Promise.all([
      scopesWith(this.client, 'schedules', scopesRoot),
      this.prefixes.read(),
      this.tombstones.read(),
    ]);
    const scopes: readonly Scope[] = [
      ...scoped.filter((scope) => !deletions.hides(placeOf(scope))),
      ...['', ...keyPrefixes].map((keyPrefix) => ({ kind: 'global', keyPrefix }) as const),
    ];
    const at = this.clock.wall();
    this.checked = new Map(
      scopes.map((scope) => {
        const key = scopePrefix(scope);
        return [key, this.checked.get(key) ?? { scope, conditions: [], at }];
      }),
    );
    return scopes;
  }

  /** Reads the episodes first. So if they are still unchanged at the commit, no center has seen newer records. */
  private async check(scope: Scope): Promise<void> {
    const episodes = await this.events.read(scope);
    const now = this.clock.wall();
    const all = await this.reader.read((await this.finder.scan(scheduleRange(scope))).names);
    const isExpired = ({ record }: StoredJob): boolean => record !== undefined && jobExpiresAt(record) <= now;
    const jobs = all.filter((job) => !isExpired(job));
    const conditions = jobs.map((job) => conditionOf(job, now));
    this.checked.set(scopePrefix(scope), { scope, conditions, at: now });
    await this.events.record(episodes, stepsOf(episodes, jobs, now), now);
    await this.delete(all.filter(isExpired).slice(0, deletionsMax));
  }

  private async delete(expired: readonly StoredJob[]): Promise<void> {
    if (expired.length === 0) return;
    await this.writer.commit(
      expired.map(({ prefix, revision }) => compare.modRevision(jobRows.record.key(prefix)).equals(revision)),
      expired.flatMap(({ prefix, scope, name }) => [
        op.delete(jobRows.record.key(prefix)),
        op.delete(episodeRows.mark.key(scope, name)),
      ]),
    );
  }
}

function conditionOf({ record }: StoredJob, now: number): JobCondition {
  return record === undefined ? 'unreadable' : (problemsOf(record, now)[0]?.kind ?? 'ok');
}

function stepsOf({ scope, marks }: ScopeEpisodes, jobs: readonly StoredJob[], now: number): NamedStep[] {
  return jobs.flatMap(({ name, record }) => {
    const step = record && nextStep(record, now, marks.get(episodeRows.mark.key(scope, name)));
    return step === undefined ? [] : { name, ...step };
  });
}
