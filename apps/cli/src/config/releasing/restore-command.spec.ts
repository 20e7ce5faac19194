import { expect, it } from 'vitest';
import { warnOfLogins } from './restore-command.js';

it.each([
  ['DB_USER', 'secret', 1],
  ['db.username', 'secret', 1],
  ['USER_LIMIT', 'secret', 0],
  ['DB_USER', 'hidden', 0],
])('warns of a restored %s next to a value that stays as %s: %i', (path, reason, count) => {
  const told: string[] = [];
  const preview = { documents: [{ changes: [{ path }] }], notRestored: [{ reason }] };
  warnOfLogins({ terminal: { tell: (line: string) => told.push(line) } } as never, preview as never);
  expect(told).toEqual(
    Array.from({ length: count }, () => expect.stringContaining(`${path} may no longer match`)),
  );
});
