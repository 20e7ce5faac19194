import { type WebhookAttempt, type WebhookFilter } from '@conclave/center-api';

export const webhookRoot = '/conclave/webhooks/';
/** Delivery progress has its own keys, so that the driver's writes never conflict with an administrator's. */
export const progressRoot = '/conclave/webhook-progress/';

const version = 1;

export interface WebhookRow extends WebhookFilter {
  readonly name: string;
  readonly url: string;
  readonly secret: string;
  readonly createdAt: number;
  /** The time of the failed attempt after which a test message was delivered. */
  readonly recoveredFrom?: number | undefined;
}

/**
 * A position in the audit log. Audit keys sort by the clocks of different centers, so the log is ordered by
 * store revision, and by key only within one transaction.
 */
export interface Cursor {
  readonly revision: bigint;
  /** Undefined: after all entries of the revision. */
  readonly key?: string | undefined;
}

export interface Progress {
  /** Every entry up to here was delivered, dropped or filtered out. */
  readonly cursor: Cursor;
  readonly delivered: number;
  readonly dropped: number;
  readonly lastAttempt?: WebhookAttempt;
  /** Set while the next event is being retried. */
  readonly retry?: { readonly failures: number; readonly at: number } | undefined;
}

type StoredProgress = Omit<Progress, 'cursor'> & { readonly revision: string; readonly key?: string };

export function encodeWebhook(row: WebhookRow): string {
  return JSON.stringify({ version, ...row });
}

/** Undefined for a row that this version cannot read. */
export function decodeWebhook(text: string): WebhookRow | undefined {
  const row = parse<WebhookRow>(text);
  const isValid =
    row !== undefined &&
    [row.name, row.url, row.secret].every((field) => typeof field === 'string') &&
    [row.envs, row.apps, row.events].every(Array.isArray);
  return isValid ? row : undefined;
}

export function encodeProgress({ cursor, ...rest }: Progress): string {
  return JSON.stringify({ version, ...rest, revision: String(cursor.revision), key: cursor.key });
}

/** Undefined for a row that this version cannot read. */
export function decodeProgress(text: string): Progress | undefined {
  const row = parse<StoredProgress>(text);
  if (row === undefined || !/^\d+$/.test(row.revision)) return undefined;
  const { revision, key, ...rest } = row;
  return { ...rest, cursor: { revision: BigInt(revision), key } };
}

function parse<Row>(text: string): Row | undefined {
  try {
    const { version: found, ...row } = JSON.parse(text) as { readonly version: unknown };
    return found === version ? (row as Row) : undefined;
  } catch {
    return undefined;
  }
}
