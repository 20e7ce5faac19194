import {
  type WebhookAttempt,
  type WebhookFilter,
  type WebhookKind,
  webhookKinds,
} from '@conclave/center-api';

export const webhookRoot = '/conclave/webhooks/';
/** Delivery progress has its own keys, so that the driver's writes never conflict with an administrator's. */
export const progressRoot = '/conclave/webhook-progress/';

const plainVersion = 1;
/** A center that knows only version 1 skips these rows and keeps their progress, so their events wait. */
const encryptedVersion = 2;
const progressVersion = 1;

export interface Credentials {
  readonly url: string;
  /** The signing secret. Empty for a chat service without signatures. */
  readonly secret: string;
  readonly authorization?: string | undefined;
}

export interface WebhookSettings extends WebhookFilter {
  readonly name: string;
  readonly createdAt: number;
  /** The time of the failed attempt after which a test message was delivered. */
  readonly recoveredFrom?: number | undefined;
}

/** A generic webhook without an authorization header. It needs no keyring. */
type PlainWebhookRow = WebhookSettings & Pick<Credentials, 'url' | 'secret'>;

export interface EncryptedWebhookRow extends WebhookSettings {
  readonly kind: WebhookKind;
  /** Lists show this and `hasAuthorization`, so they need no keyring. */
  readonly origin: string;
  readonly hasAuthorization: boolean;
  /** {@link Credentials} as encrypted JSON. */
  readonly credentials: string;
}

export type WebhookRow = PlainWebhookRow | EncryptedWebhookRow;

export function isEncrypted(row: WebhookRow): row is EncryptedWebhookRow {
  return 'credentials' in row;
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
  /** The times of a chat webhook's latest attempts, so that pacing continues after a failover. */
  readonly attemptTimes?: readonly number[] | undefined;
  /** Set while the next event is being retried. */
  readonly retry?: { readonly failures: number; readonly at: number } | undefined;
}

type StoredProgress = Omit<Progress, 'cursor'> & { readonly revision: string; readonly key?: string };

export function encodeWebhook(row: WebhookRow): string {
  return JSON.stringify({ version: isEncrypted(row) ? encryptedVersion : plainVersion, ...row });
}

/** Undefined for a row that this version cannot read. */
export function decodeWebhook(text: string): WebhookRow | undefined {
  const row = parse<WebhookRow>(text, plainVersion, encryptedVersion);
  if (row === undefined || (isEncrypted(row) && !webhookKinds.includes(row.kind))) return undefined;
  const receiver = isEncrypted(row) ? [row.origin, row.credentials] : [row.url, row.secret];
  const isValid =
    [row.name, ...receiver].every((field) => typeof field === 'string') &&
    [row.envs, row.apps, row.events].every(Array.isArray);
  return isValid ? row : undefined;
}

export function encodeProgress({ cursor, ...rest }: Progress): string {
  return JSON.stringify({
    version: progressVersion,
    ...rest,
    revision: String(cursor.revision),
    key: cursor.key,
  });
}

/** Undefined for a row that this version cannot read. */
export function decodeProgress(text: string): Progress | undefined {
  const row = parse<StoredProgress>(text, progressVersion);
  if (row === undefined || !/^\d+$/.test(row.revision)) return undefined;
  const { revision, key, ...rest } = row;
  return { ...rest, cursor: { revision: BigInt(revision), key } };
}

function parse<Row>(text: string, ...versions: readonly unknown[]): Row | undefined {
  try {
    const { version, ...row } = JSON.parse(text) as { readonly version: unknown };
    return versions.includes(version) ? (row as Row) : undefined;
  } catch {
    return undefined;
  }
}
