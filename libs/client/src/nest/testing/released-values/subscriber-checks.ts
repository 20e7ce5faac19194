import { type Notification, type Observations } from './application.js';

/**
 * Checks a step that changes each reader at most once. A subscriber sees only what its reader has before or after the
 * step, so never a rejected value. When it is notified of new values, every reader has them.
 */
export function checkSingleChange(
  notification: Notification,
  before: Observations,
  after: Observations,
): string[] {
  const { source, isValidated, announced, readers } = notification;
  const problems: string[] = [];
  let isNews = isValidated && Object.keys(announced).length === 0;
  for (const [reader, value] of Object.entries(announced)) {
    if (value === before[reader]) continue;
    if (value === after[reader]) isNews ||= reader in before;
    else if (isValidated) problems.push(`${source} has emitted "${value}", which ${reader} does not keep`);
  }
  const known = Object.keys(readers).filter((reader) => reader in before);
  const outdated = known.filter((reader) => readers[reader] !== after[reader]);
  if (!isNews && known.every((reader) => readers[reader] === before[reader])) return problems;
  for (const reader of outdated)
    problems.push(
      `in a subscriber of ${source}, ${reader} is "${readers[reader]}" instead of "${after[reader]}"`,
    );
  return problems;
}

/**
 * Checks a step that can apply several releases. Readers that agree before and after the step also agree inside every
 * subscriber, and a subscriber gets what its reader has.
 *
 * @param groups the readers of each namespace.
 */
export function checkAgreement(
  { source, isValidated, announced, readers }: Notification,
  groups: readonly (readonly string[])[],
): string[] {
  const problems: string[] = [];
  for (const [reader, value] of Object.entries(isValidated ? announced : {}))
    if (readers[reader] !== value)
      problems.push(`${source} has emitted "${value}", but ${reader} is "${readers[reader]}"`);
  for (const group of groups)
    if (new Set(group.map((reader) => readers[reader])).size > 1)
      problems.push(`in a subscriber of ${source}, ${group.join(', ')} differ: ${JSON.stringify(readers)}`);
  return problems;
}

/** No class ever has a value that it rejects. */
export function checkValidity({ source, readers }: Notification): string[] {
  return Object.entries(readers).flatMap(([reader, values]) => {
    const name = /^class (\w)$/.exec(reader)?.[1];
    return name !== undefined && values.includes(`${name}=-`)
      ? `in a subscriber of ${source}, ${reader} has "${values}", which it rejects`
      : [];
  });
}
