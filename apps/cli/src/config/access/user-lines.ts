import { type AccountLink, type Person, type Profile, type User, userKind } from '@conclave/center-api';
import { commandLine } from '../base/words.js';

export const groupsProblems: Readonly<Record<NonNullable<Profile['groupsProblem']>, string>> = {
  overage: 'the provider omitted the groups because there are too many; limit its claim to assigned groups',
  'missing-claim': 'the provider sent no groups claim; root can check `conclave config sso show`',
  'invalid-claim': 'the groups claim is not a list of names; root can check `conclave config sso show`',
};

/** A name alone is a password user. Lines that are not roles have parentheses. */
export function userLines(
  { name, roles, person }: User,
  links: readonly AccountLink[] = [],
): readonly string[] {
  const kind = userKind(name);
  const facts = [kind, person?.displayName, person?.email].filter(Boolean).join(', ');
  const notes = [
    ...(roles.length === 0 ? [person === undefined ? 'no roles' : 'no direct roles'] : []),
    ...(person === undefined ? [] : personNotes(name, person)),
    ...links.filter((link) => link.account === name).map((link) => `linked to ${link.person}`),
    ...links.filter((link) => link.person === name).map((link) => `linked account: ${link.account}`),
  ];
  return [
    kind === 'password' ? name : `${name}  (${facts})`,
    ...roles.map((role) => `  ${role}`),
    ...notes.map((note) => `  (${note})`),
  ];
}

function personNotes(name: string, { isBlocked, groups, groupsProblem }: Person): readonly string[] {
  if (isBlocked) return [`blocked; to undo, run: ${commandLine(['config', 'user', 'unblock', name])}`];
  if (groupsProblem !== undefined) return [groupsProblems[groupsProblem]];
  return groups.length === 0 ? [] : [`at the last sign-in: ${groups.join(', ')}`];
}
