import { CenterError } from '@conclave/center-api';
import { type NamedKey } from '@conclave/client';
import { type MemberKeyring } from '../../pipeline/keys/member-keyring.js';

const standaloneWarning =
  'this is a standalone center, which cannot check other centers; check each with `conclave config keyring status --center URL`';

function problemOf({ member, keys }: MemberKeyring): string {
  if (keys === 'unreachable') return `member ${member} is unreachable`;
  return keys === 'unknown'
    ? `member ${member} runs no config center or has never started, and was not checked; make sure that it has the key`
    : `member ${member} does not have the key`;
}

/** Returns warnings. @throws CenterError `conflict` if a member lacks the key or is unreachable. */
export function checkMembers(
  key: string,
  keyrings: readonly MemberKeyring[] | undefined,
  force: boolean,
): readonly string[] {
  if (keyrings === undefined) return [standaloneWarning];
  const unconfirmed = keyrings.filter(({ keys }) => typeof keys === 'string' || !keys.includes(key));
  const blocking = unconfirmed.filter(({ keys }) => keys !== 'unknown');
  if (force || blocking.length === 0) return unconfirmed.map(problemOf);
  const message =
    `cannot change to the master key ${key}: ${blocking.map(problemOf).join(', ')}; nothing was changed; ` +
    'copy the keyring to every member and retry, or override this check with --force';
  throw new CenterError({ code: 'conflict', message });
}

/** A member that missed the new key would "rotate" to the old one, and report success. @throws CenterError `conflict` */
export function checkHasNewestKey(own: readonly NamedKey[], others: readonly MemberKeyring[] = []): void {
  for (const { member, keys } of others) {
    const newest = typeof keys === 'string' ? undefined : keys.at(-1);
    if (newest === undefined || own.some(({ id }) => id === newest)) continue;
    const message =
      `this member does not have the master key ${newest}, the last one of member ${member}; nothing was changed; ` +
      'copy the keyring to every member and retry, or choose a key with --to';
    throw new CenterError({ code: 'conflict', message });
  }
}
