import { centerPrefixes } from '@conclave/config-model';
import { type Rows } from './saved-store.js';
import { type SavedUsers } from '../isolation/saved-users.js';

/** The store begins here, so that its revisions differ from every other number in a row. */
export const firstRevision = 7_000_000_000n;

export interface State {
  readonly revision: bigint;
  readonly rows: Rows;
  readonly users: SavedUsers;
}

/** The sorted lines that some work has added (`+`) or removed (`-`), with random IDs, times and revisions masked. */
export type Effect = readonly string[];

/** Receipts and preflight checks are messages that expire with their leases. */
const messages = /^\/conclave\/requests\/|\/_center\/(candidates|checks)\//;

export function effectOf(before: State, after: State): Effect {
  const [old, now] = [linesOf(before, after), linesOf(after, before)];
  const removed = [...old].filter((line) => !now.has(line)).map((line) => `- ${masked(line)}`);
  const added = [...now].filter((line) => !old.has(line)).map((line) => `+ ${masked(line)}`);
  return [...removed, ...added].sort();
}

export function auditOf(effect: Effect): Effect {
  return effect.filter((line) => line.startsWith(`+ ${centerPrefixes.audit}`));
}

/** The lines that occur more often in `effect` than in `other`. */
export function surplus(effect: Effect, other: Effect): Effect {
  const left = [...other];
  return effect.filter((line) => {
    const at = left.indexOf(line);
    if (at >= 0) left.splice(at, 1);
    return at < 0;
  });
}

/** Empty when both are equal. */
export function difference(effect: Effect, control: Effect): string {
  const missing = surplus(control, effect).map((line) => `\n  missing: ${line}`);
  return [...missing, ...surplus(effect, control).map((line) => `\n  extra: ${line}`)].join('');
}

/** Leaves out what is evidently the same in the other state. */
function linesOf({ rows, users }: State, other: State): ReadonlySet<string> {
  const changed = [...rows].filter(
    ([key, { value }]) => other.rows.get(key)?.value !== value && !messages.test(key),
  );
  const lines = changed.map(([key, { value }]) => `${key} ${withSortedFields(value.toString())}`);
  return new Set([...lines, ...(users === other.users ? [] : linesOfUsers(users))]);
}

/** The order of an object's fields depends on the order in which they were set, and has no meaning. */
function withSortedFields(text: string): string {
  const sorted = (_name: string, value: unknown): unknown =>
    value?.constructor === Object
      ? Object.fromEntries(Object.entries(value).sort(([a], [b]) => masked(a).localeCompare(masked(b))))
      : value;
  try {
    return JSON.stringify(JSON.parse(text, sorted));
  } catch {
    return text;
  }
}

function linesOfUsers({ isEnabled, users, roles }: SavedUsers): string[] {
  return [
    `authentication ${isEnabled}`,
    ...[...users].flatMap(([name, account]) => [
      `user ${name} with the password of revision ${account.since}`,
      ...account.roles.map((role) => `user ${name} has the role ${role}`),
    ]),
    ...[...roles].flatMap(([name, rights]) => [
      `role ${name}`,
      ...rights.map((right) => `role ${name} permits ${JSON.stringify(right)}`),
    ]),
  ];
}

const masks: readonly RegExp[] = [
  // Keys and ciphertexts follow the ID of their key.
  /(?<=k-[0-9a-f]{16}:)[\w+/=-]+/g,
  /(?<=whsec_|"publicKey":")[\w+/=-]+/g,
  // Hashes, and the IDs of approval requests, trials, keys, rollouts, audit entries and tokens.
  /\b([0-9a-f]{64}|[0-9a-f]{32}|[0-9a-f]{16})\b/g,
  /(?<=\b|%3A)0[0-9a-z]{6}[0-9a-f]{6}\b/g,
  /(?<=\d{13}-)[0-9a-f]{8}\b/g,
  /(?<=(@|%40)\w+(\/|%2F))[a-z2-9]{6}\b/g,
  // The port of the webhook receiver.
  /(?<=127\.0\.0\.1:)\d+/g,
  // Times and revisions.
  /\b0*1[78]\d{11}\b/g,
  /(?<="observedMs":)\d+/g,
  /\b7000\d{6}\b/g,
  /(?<=of revision |"authRevision":")\d+/g,
];

function masked(line: string): string {
  return masks.reduce((text, mask) => text.replace(mask, '#'), line);
}
