import { type ActivityEntry, type ActivityRelease } from '@conclave/center-api';
import { type Entry, op } from '@conclave/client';
import {
  type AuditRow,
  centerPrefixes,
  ConfigModelError,
  decodeAudit,
  parseRef,
} from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { type Principal } from '../access/principal.js';
import { HistoryService } from '../history/history.service.js';
import { StoreClient } from '../runtime/runtime.js';

const pageDefault = 20;
const pageMax = 100;
/**
 * The maximum number of audit entries to read for one page, because entries of other environments are
 * skipped.
 */
const readMax = 2_000;
/** The number of changes that an entry shows for each namespace. */
const shownChanges = 3;

/** Lists the actions of users, newest first, with the changes that they made. */
@Injectable()
export class ActivityService {
  constructor(
    private readonly client: StoreClient,
    private readonly history: HistoryService,
  ) {}

  /** @param before only entries with smaller ids. */
  async list(
    principal: Principal,
    env: string,
    { before, limit = pageDefault }: { readonly before?: string; readonly limit?: number } = {},
  ): Promise<readonly ActivityEntry[]> {
    principal.checkAnyRole();
    const wanted = Math.min(limit, pageMax);
    const found: { readonly id: string; readonly row: AuditRow }[] = [];
    let end = centerPrefixes.audit + (before ?? '~');
    for (let read = 0; read < readMax && found.length < wanted;) {
      const { entries } = await this.client.kv.range(centerPrefixes.audit, {
        rangeEnd: end,
        limit: pageMax,
        sort: { by: 'key', order: 'descend' },
      });
      found.push(
        ...entries
          .flatMap(entryOf)
          .filter(({ row }) => (row.env === undefined || row.env === env) && canRead(principal, row)),
      );
      read += entries.length;
      end = entries.at(-1)?.key ?? end;
      if (entries.length < pageMax) break;
    }
    return Promise.all(found.slice(0, wanted).map(({ id, row }) => this.shown(principal, id, row)));
  }

  /** Reads entries by their keys, in this order. Entries that are no longer kept are left out. */
  async read(principal: Principal, keys: readonly string[]): Promise<readonly ActivityEntry[]> {
    if (keys.length === 0) return [];
    const { results } = await this.client.kv
      .txn()
      .do(...keys.map((key) => op.get(key)))
      .commit();
    const entries = results.flatMap((result) => (result.kind === 'range' ? result.entries : []));
    return Promise.all(
      entries
        .flatMap(entryOf)
        .filter(({ row }) => canRead(principal, row))
        .map(({ id, row }) => this.shown(principal, id, row)),
    );
  }

  private async shown(
    principal: Principal,
    id: string,
    { releases, comment = '', ...row }: AuditRow,
  ): Promise<ActivityEntry> {
    const { env } = row;
    if (releases === undefined || env === undefined) return { id, comment, ...row };
    const shown = [...releases].map(([name, release]) => this.releaseOf(principal, env, name, release));
    return { id, comment, ...row, releases: (await Promise.all(shown)).flat() };
  }

  /** Returns nothing when the release is no longer kept. */
  private async releaseOf(
    principal: Principal,
    env: string,
    name: string,
    number: bigint,
  ): Promise<readonly ActivityRelease[]> {
    const ref = parseRef(name);
    const detail = await this.history.release(principal, { env, ...ref }, number).catch(() => undefined);
    if (detail === undefined) return [];
    const { release, isInForce, changes } = detail;
    const shown = changes.slice(0, shownChanges);
    return [{ ...ref, release, isInForce, changes: shown, changeCount: changes.length }];
  }
}

function canRead(principal: Principal, { env, app, namespace, releases, subject }: AuditRow): boolean {
  if (releases !== undefined) {
    return [...releases.keys()].some((name) => principal.may('viewer', { env, ...parseRef(name) }));
  }
  if (app === undefined) return subject === undefined || principal.isAdministrator;
  return principal.may('viewer', { env, app, namespace });
}

/** Skips a row that this program cannot read. */
function entryOf({ key, text }: Entry): readonly { readonly id: string; readonly row: AuditRow }[] {
  try {
    return [{ id: key.slice(centerPrefixes.audit.length), row: decodeAudit(text) }];
  } catch (error) {
    if (error instanceof ConfigModelError) return [];
    throw error;
  }
}
