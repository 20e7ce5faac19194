import { type AuditQuery, CenterError, type Grant } from '@conclave/center-api';
import { centerPrefixes, encodeNumber, type Place } from '@conclave/config-model';
import { type DataSource, Not, type SelectQueryBuilder } from 'typeorm';
import { type Principal } from '../../platform/access/principal.js';
import { type Deletions } from '../../platform/store/tombstones.js';
import { IndexedAudit } from './entities/indexed-audit.js';
import { IndexedChange } from './entities/indexed-change.js';
import { IndexedText } from './entities/indexed-text.js';
import { type Condition, outside, readableAudit, withinPlaces } from './index-scope.js';
import { storable } from './indexed-rows.js';
import { escapedDot, hasWords, unescapedDots } from './path-words.js';

export interface TextQuery {
  readonly kind: IndexedText['kind'];
  /** The words in lower case. A result must contain all of them. */
  readonly words: readonly string[];
  readonly env?: string | undefined;
  /** The namespaces to search. `*` stands for every name. */
  readonly places: readonly Pick<Grant, 'env' | 'app' | 'namespace'>[];
  /** The deleted objects, which are not searched. */
  readonly deleted?: readonly Place[];
}

/** The number of matches that are read and ranked together. Ranking all would make a frequent word slow. */
const batchSize = 500;

/**
 * The queries of the index. User input is passed as parameters, and `%` and `_` in it have no special
 * meaning.
 */
export class IndexQueries {
  constructor(private readonly database: DataSource) {}

  /**
   * Searches texts, and reads only as many as the caller consumes. Rows whose path equals the input come first. Within
   * each batch of the others, the shortest paths that contain the input come first.
   */
  async *texts({ kind, words, env, places, deleted = [] }: TextQuery): AsyncGenerator<IndexedText> {
    const typed = words.join(' ');
    const asked = (): SelectQueryBuilder<IndexedText> => {
      const query = this.database
        .getRepository(IndexedText)
        .createQueryBuilder('t')
        .where({ kind })
        .andWhere(...withinPlaces('t', places))
        .andWhere(...outside('t', deleted));
      return env === undefined ? query : query.andWhere({ env: storable(env) });
    };
    const name = storable(typed);
    for await (const rows of batches(asked().andWhere({ name }))) yield* rows;
    const fitting = asked().andWhere({ name: Not(name) });
    for (const [at, word] of words.entries()) {
      fitting.andWhere(...containsPath('t.folded', `word${at}`, word));
    }
    for await (const rows of batches(fitting)) {
      yield* rows
        .map((row) => ({ row, rank: hasWords(row.name, words) ? unescapedDots(row.name).length : Infinity }))
        .sort((a, b) => (a.rank === b.rank ? a.row.id - b.row.id : a.rank - b.rank))
        .map(({ row }) => row);
    }
  }

  /** The keys of the matching audit entries that the principal can read, highest revision first. */
  async auditKeys(
    principal: Principal,
    deletions: Deletions,
    asked: Omit<AuditQuery, 'limit'> & {
      readonly actions?: readonly string[];
      /** The actions that match `env` in any environment. */
      readonly inEveryEnv?: readonly string[];
    },
    limit: number,
  ): Promise<readonly string[]> {
    const { by, changed, since, until, before, env, actions, inEveryEnv, ...exact } = asked;
    const query = this.database
      .getRepository(IndexedAudit)
      .createQueryBuilder('a')
      .select('a.source', 'source')
      .addSelect('a.entry', 'entry')
      .addSelect('a.revision', 'revision')
      .distinct(true)
      .where(...readableAudit('a', principal, deletions));
    for (const [column, value] of Object.entries(exact)) {
      if (value !== undefined) query.andWhere(`a.${column} = :${column}`, { [column]: storable(value) });
    }
    // Entries about apps, users and restores concern every environment.
    const elsewhere = inEveryEnv === undefined ? '' : ' OR a.action IN (:...inEveryEnv)';
    if (env !== undefined)
      query.andWhere(`(a.env IN (:env, '')${elsewhere})`, { env: storable(env), inEveryEnv });
    if (actions !== undefined) query.andWhere('a.action IN (:...actions)', { actions });
    if (by !== undefined) query.andWhere(`a.actor LIKE :by ESCAPE '!'`, { by: pattern(by.toLowerCase()) });
    if (since !== undefined) query.andWhere('a.entry >= :since', { since: encodeNumber(BigInt(since)) });
    if (until !== undefined) query.andWhere('a.entry < :until', { until: encodeNumber(BigInt(until)) });
    if (before !== undefined) await this.onlyBefore(query, before);
    if (changed !== undefined) this.onlyChanging(query, changed);
    const rows = await orUnavailable(
      query
        .orderBy('a.revision', 'DESC')
        .addOrderBy('a.entry', 'DESC')
        .limit(limit)
        .getRawMany<{ source: string }>(),
    );
    return rows.map(({ source }) => source);
  }

  /** If the entry has expired or was lost in a snapshot restore, the time in its id is the only position left. */
  private async onlyBefore(query: SelectQueryBuilder<IndexedAudit>, before: string): Promise<void> {
    const cursor = await orUnavailable(this.database.manager.findOneBy(IndexedAudit, { entry: before }));
    if (cursor === null) query.andWhere('a.entry < :before', { before });
    else
      query.andWhere('(a.revision, a.entry) < (:revision, :before)', { revision: cursor.revision, before });
  }

  private onlyChanging(query: SelectQueryBuilder<IndexedAudit>, changed: string): void {
    const [hasPath, parameters] = containsPath('c.path', 'changed', changed.toLowerCase());
    const paths = query
      .subQuery()
      .select('1')
      .from(IndexedChange, 'c')
      .where('c.env = a.env AND c.app = a.app AND c.namespace = a.namespace AND c.release = a.release')
      // A purged name reuses its release numbers, so another entry's paths must not match.
      .andWhere(`(c.source = a.source OR c.source NOT LIKE '${centerPrefixes.audit}%')`)
      .andWhere(hasPath);
    query.andWhere(`EXISTS ${paths.getQuery()}`, parameters);
  }
}

async function* batches(query: SelectQueryBuilder<IndexedText>): AsyncGenerator<readonly IndexedText[]> {
  for (let lastId = 0; ;) {
    const page = query.clone().andWhere('t.id > :lastId', { lastId });
    const rows = await orUnavailable(page.orderBy('t.id').limit(batchSize).getMany());
    yield rows;
    if (rows.length < batchSize) return;
    lastId = rows.at(-1)!.id;
  }
}

/** A database can fail at any time after it was opened. The driver's message may name hosts, so it is not passed on. */
async function orUnavailable<Result>(query: Promise<Result>): Promise<Result> {
  try {
    return await query;
  } catch (error) {
    const message =
      'the search index is unavailable: its database failed a query; everything else works without it';
    throw new CenterError({ code: 'unavailable', message }, { cause: error });
  }
}

/** Matches a column that contains the text. A path has `retry\.max` for a dotted key, but users type `retry.max`. */
function containsPath(column: string, parameter: string, text: string): Condition {
  const like = `LIKE :${parameter} ESCAPE '!'`;
  if (!text.includes('.')) return [`${column} ${like}`, { [parameter]: pattern(text) }];
  return [
    `(${column} ${like} OR REPLACE(${column}, :escapedDot, '.') ${like})`,
    { [parameter]: pattern(text), escapedDot },
  ];
}

function pattern(text: string): string {
  return `%${storable(text).replace(/[!%_]/g, (sign) => `!${sign}`)}%`;
}
