import { expect, it } from 'vitest';
import { type MemberComponents } from '../member-components.js';
import { withHash } from './change-accounts.js';

it('a short password is taken, and the log warns of it without saying it', async () => {
  const warnings: string[] = [];
  const logger = { warn: (...entry: unknown[]) => warnings.push(JSON.stringify(entry)) };
  const passwords = { hash: (password: string) => Promise.resolve(`hash of ${password.length}`) };
  const parts = { logger, passwords } as unknown as MemberComponents;
  const hashOf = (name: string, password: string): Promise<string> =>
    new Promise((resolve, reject) => withHash(parts, { name, password }, reject, resolve));
  expect(await hashOf('ann', 'elevenchars')).toBe('hash of 11');
  expect(await hashOf('bob', 'twelve chars')).toBe('hash of 12');
  expect(warnings).toEqual([expect.stringMatching(/fewer than 12 characters.*"ann"/)]);
  expect(warnings[0]).not.toContain('elevenchars');
});
