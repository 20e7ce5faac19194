import { type ShardedCohort } from '../gray/cohort-shards.js';
import { checkGrayRule, type GrayMatch } from '../gray/gray-rule.js';
import { isTree, type ConfigTree } from '../value.js';
import { ConfigModelError } from '../error.js';
import { type DocumentHead, headFields, readHead } from './document-head.js';
import { RowReader, rowVersion } from './row-reader.js';

/** The value of `…/gray/<rule>`: a release for the instances that the rule matches. */
export interface GrayRow extends DocumentHead {
  /**
   * Of several matching rules, the one with the highest priority takes precedence. Of equal ones it is the
   * first by name.
   */
  readonly priority: number;
  readonly match: GrayMatch;
  /** The id of the trial, when the rule belongs to one. */
  readonly trial?: string;
  /** Set when shards name further instances that the rule selects. */
  readonly cohort?: ShardedCohort | undefined;
}

/**
 * @param rule the name of the rule, for messages.
 * @throws ConfigModelError `invalid-row`, `newer-format`, `invalid-rule`, `invalid-name`.
 */
export function decodeGray(text: string, rule: string): GrayRow {
  const row = RowReader.open(text, `the gray release '${rule}'`);
  const match = readMatch(row.object('match'), rule);
  checkGrayRule(rule, match);
  const trial = row.optionalString('trial');
  return {
    ...readHead(row),
    priority: row.integer('priority'),
    match,
    ...(trial === undefined ? {} : { trial }),
    ...(row.has('cohort') ? { cohort: readCohort(row) } : {}),
  };
}

export function encodeGray(row: GrayRow): string {
  const { priority, match, trial, cohort } = row;
  return JSON.stringify({ version: rowVersion, priority, match, ...headFields(row), trial, cohort });
}

function readCohort(row: RowReader): ShardedCohort {
  const { shards, size } = row.object('cohort');
  const isCount = (value: unknown): value is number => Number.isSafeInteger(value) && (value as number) > 0;
  if (isCount(shards) && isCount(size)) return { shards, size };
  throw row.wrong('cohort', 'an object with the positive integers shards and size');
}

const known = ['labels', 'addresses', 'instances', 'percentage'];

/**
 * Refuses a rule with an unknown condition. Ignoring the condition would make the rule match too many
 * instances.
 */
function readMatch(fields: ConfigTree, rule: string): GrayMatch {
  const wrong = (what: string): ConfigModelError =>
    new ConfigModelError('invalid-rule', `the gray rule '${rule}': ${what}`);
  const unknown = Object.keys(fields).find((name) => !known.includes(name));
  if (unknown !== undefined) throw wrong(`unknown condition '${unknown}'; use one of ${known.join(', ')}`);
  const texts = (value: unknown, what: string): readonly string[] => {
    if (Array.isArray(value) && value.every((item): item is string => typeof item === 'string')) return value;
    throw wrong(`${what} is not a list of strings`);
  };
  const { labels, addresses, instances, percentage } = fields;
  if (labels !== undefined && !isTree(labels)) throw wrong('labels is not an object');
  if (percentage !== undefined && !isTree(percentage)) throw wrong('percentage is not an object');
  const { share, salt, by } = percentage ?? {};
  if (percentage !== undefined && typeof share !== 'number') throw wrong('percentage.share is not a number');
  if (salt !== undefined && typeof salt !== 'string') throw wrong('percentage.salt is not a string');
  if (by !== undefined && typeof by !== 'string') throw wrong('percentage.by is not a string');
  return {
    ...(labels === undefined
      ? {}
      : {
          labels: Object.fromEntries(
            Object.entries(labels).map(([name, value]) => [name, texts(value, `labels.${name}`)]),
          ),
        }),
    ...(addresses === undefined ? {} : { addresses: texts(addresses, 'addresses') }),
    ...(instances === undefined ? {} : { instances: texts(instances, 'instances') }),
    ...(typeof share === 'number'
      ? {
          percentage: {
            share,
            ...(typeof salt === 'string' ? { salt } : {}),
            ...(typeof by === 'string' ? { by } : {}),
          },
        }
      : {}),
  };
}
