import {
  CenterError,
  type JobRunRequest,
  type NamePage,
  type ScheduledJob,
  type ScheduledJobDetail,
  type ScheduledJobQuery,
} from '@conclave/center-api';
import { compare, op } from '@conclave/client';
import { jobRows, type Scope } from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { type Principal } from '../../platform/access/principal.js';
import { audited } from '../../platform/audit-log/audit-entry.js';
import { CenterRandom } from '../../platform/runtime/random.js';
import { CenterClock, StoreClient } from '../../platform/runtime/runtime.js';
import { StoreWriter } from '../../platform/store/store-writer.js';
import { Tombstones } from '../../platform/store/tombstones.js';
import { checkForceRelease as checkReleaser, viewerScope } from '../coordination/name-access.js';
import { NameFinder, pageOf } from '../coordination/name-finder.js';
import { episodeRows, eventName, placeOf } from './episode-rows.js';
import { JobReader, recordKeyIn, scheduleFolders, type StoredJob } from './job-reader.js';
import { jobDetail, jobView } from './job-views.js';

const requestTtl = '30s';

/** Lists the scheduled jobs of applications, requests runs and removes records. */
@Injectable()
export class ScheduledJobService {
  constructor(
    private readonly client: StoreClient,
    private readonly clock: CenterClock,
    private readonly random: CenterRandom,
    private readonly writer: StoreWriter,
    private readonly finder: NameFinder,
    private readonly reader: JobReader,
    private readonly tombstones: Tombstones,
  ) {}

  async list(principal: Principal, query: ScheduledJobQuery): Promise<NamePage<ScheduledJob>> {
    const now = this.clock.wall();
    const { names, incomplete } = await this.finder.find(principal, query, scheduleFolders);
    const deletions = await this.tombstones.read();
    const recorded = names.filter((name) => recordKeyIn(name) && !deletions.hides(placeOf(name.scope)));
    const views = async (some: typeof names): Promise<readonly ScheduledJob[]> =>
      (await this.reader.read(some)).map((job) => jobView(job, now));
    if (query.problems !== true)
      return pageOf(recorded, { ...query, incomplete }, ({ prefix }) => prefix, views);
    return pageOf(
      (await views(recorded)).filter(({ problem }) => problem !== undefined),
      { ...query, incomplete },
      ({ id }) => `${id}/`,
      (page) => Promise.resolve(page),
    );
  }

  async get(principal: Principal, id: string): Promise<ScheduledJobDetail> {
    const job = await this.read(id, (scope) => principal.check('viewer', [viewerScope(scope)]));
    return jobDetail(job, this.clock.wall());
  }

  /** The request is attached to a lease, so an instance that starts much later does not run it. */
  async run(principal: Principal, id: string): Promise<JobRunRequest> {
    const { prefix, scope, name } = await this.read(id, (each) => checkReleaser(principal, each));
    const { actor } = principal;
    const request = { id: this.random.bytes(8).toString('hex'), at: this.clock.wall(), by: actor.name };
    const key = jobRows.request.key(prefix);
    const lease = await this.client.leases.grantOnce(requestTtl);
    const subject = eventName(scope, name);
    const revision = await this.writer.commit(
      [compare.missing(key)],
      [
        op.put(key, jobRows.request.encode(request), { lease }),
        audited(actor, { action: 'job-run-requested', ...placeOf(scope), subject, detail: request.id }),
      ],
    );
    if (revision !== undefined) return request;
    const message =
      `a run of '${name}' is already requested; nothing was changed; ` +
      `wait until an instance starts it, or until it expires after ${requestTtl}`;
    throw new CenterError({ code: 'conflict', message });
  }

  /** Claims stay, so that no scheduled time can run twice. */
  async remove(principal: Principal, id: string): Promise<void> {
    const { prefix, scope, name } = await this.read(id, (each) => checkReleaser(principal, each));
    const key = jobRows.record.key(prefix);
    const revision = await this.writer.commit(
      [compare.exists(key)],
      [
        op.delete(key),
        op.delete(episodeRows.mark.key(scope, name)),
        audited(principal.actor, {
          action: 'job-removed',
          ...placeOf(scope),
          subject: eventName(scope, name),
        }),
      ],
    );
    if (revision === undefined) throw notFound(name);
  }

  private async read(id: string, check: (scope: Scope) => void): Promise<StoredJob> {
    const name = await this.finder.read(id, scheduleFolders, check);
    const [job] = await this.reader.read([name]);
    if (job === undefined) throw notFound(name.name);
    return job;
  }
}

function notFound(name: string): CenterError {
  const message = `the job '${name}' has no record in this scope; check its name and scope with \`conclave jobs list\``;
  return new CenterError({ code: 'not-found', message });
}
