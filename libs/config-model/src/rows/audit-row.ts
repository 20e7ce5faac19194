import { type ConfigValue, isTree } from '../value.js';
import { type Actor, readActor } from './actor.js';
import { readReleaseNumbers, type ReleaseNumbers, releaseNumbersField } from './release-numbers.js';
import { RowReader, rowVersion } from './row-reader.js';

/** A setting that an action has changed. A value is absent where the setting was not set, and for a secret. */
export interface SettingChange {
  readonly setting: string;
  readonly before?: SettingValue;
  readonly after?: SettingValue;
}

/** A list is stored as one string. */
export type SettingValue = string | number | boolean;

/** An entry of the audit. It is written in the same transaction as the change itself. */
export interface AuditRow {
  /** Milliseconds since the Unix epoch. */
  readonly at: number;
  readonly by: Actor;
  /** The action, such as `released`. Readers show unknown actions as they are written. */
  readonly action: string;
  readonly env?: string;
  readonly app?: string;
  readonly namespace?: string;
  readonly releases?: ReleaseNumbers;
  readonly comment?: string;
  /** The paths that `releases` changed: `[app/namespace, paths]` pairs as JSON, deflated, in base64. */
  readonly paths?: string;
  /** The users who edited the changes of `releases`, by `app/namespace`. */
  readonly editors?: Readonly<Record<string, readonly string[]>>;
  /** The user who approved the release or rollout. */
  readonly approvedBy?: string;
  readonly settings?: readonly SettingChange[];
  /** For a trial: the instance of `app`. */
  readonly instance?: string;
  /** The tried drafts as `app/namespace`. */
  readonly drafts?: readonly string[];
  /** The reason why a trial ended. */
  readonly reason?: string;
  /** The user, token or lock that the action was about. */
  readonly subject?: string;
  /** What changed about the subject, such as a role's name. Never a configuration value. */
  readonly detail?: string;
  /** Set when the writer has added its changes of users and roles to the expected auth revision. */
  readonly isCounted?: boolean;
  /** For a restore: when the backup was taken. */
  readonly backupAt?: number;
  /** For `rolled-back`: the time to which an app was restored. */
  readonly restoredTo?: number;
}

/** @throws ConfigModelError `invalid-row`, `newer-format`. */
export function decodeAudit(text: string): AuditRow {
  const row = RowReader.open(text, 'the audit entry');
  const texts = (
    [
      'env',
      'app',
      'namespace',
      'comment',
      'instance',
      'reason',
      'subject',
      'detail',
      'paths',
      'approvedBy',
    ] as const
  )
    .filter((field) => row.has(field))
    .map((field) => [field, row.string(field)]);
  return {
    at: row.integer('at'),
    by: readActor(row, 'by'),
    action: row.string('action'),
    ...(Object.fromEntries(texts) as Partial<AuditRow>),
    ...(row.has('backupAt') ? { backupAt: row.integer('backupAt') } : {}),
    ...(row.has('restoredTo') ? { restoredTo: row.integer('restoredTo') } : {}),
    ...(row.has('isCounted') ? { isCounted: row.boolean('isCounted') } : {}),
    ...(row.has('drafts') ? { drafts: row.strings('drafts') } : {}),
    ...(row.has('editors') ? { editors: readEditors(row) } : {}),
    ...(row.has('settings') ? { settings: readSettings(row) } : {}),
    ...(row.has('releases') ? { releases: readReleaseNumbers(row, 'releases') } : {}),
  };
}

function readEditors(row: RowReader): NonNullable<AuditRow['editors']> {
  const editors = row.object('editors');
  const isNames = (names: ConfigValue): boolean =>
    Array.isArray(names) && names.every((name) => typeof name === 'string');
  if (!Object.values(editors).every(isNames)) throw row.wrong('editors', 'an object with lists of names');
  return editors as NonNullable<AuditRow['editors']>;
}

function readSettings(row: RowReader): readonly SettingChange[] {
  const settings = row.raw('settings');
  const isChange = (change: ConfigValue): boolean =>
    isTree(change) &&
    typeof change['setting'] === 'string' &&
    Object.values(change).every((value) => typeof value !== 'object');
  if (!Array.isArray(settings) || !settings.every(isChange))
    throw row.wrong('settings', 'a list of changed settings');
  return settings as unknown as readonly SettingChange[];
}

export function encodeAudit(row: AuditRow): string {
  return JSON.stringify({ version: rowVersion, ...row, releases: releaseNumbersField(row.releases) });
}
