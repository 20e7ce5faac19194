import { describe, expect, it } from 'vitest';
import { type User } from '../../auth/account.js';
import { type AuthState } from '../../auth/auth-state.js';
import { Logins } from './logins.js';

/** Users whose hash is their password, and a count of the checks. */
function world(passwords: Readonly<Record<string, string>>) {
  const user = (name: string): User | undefined =>
    Object.hasOwn(passwords, name) ? { name, password: passwords[name], roles: [], since: 1 } : undefined;
  const checks: string[] = [];
  const matches = (password: string, hash: string): Promise<boolean> => {
    checks.push(password);
    return Promise.resolve(password === hash);
  };
  const auth = { user } as unknown as AuthState;
  const logins = new Logins(auth, { matches, hash: () => Promise.reject(new Error('unused')) }, () => 0);
  return { logins, checks };
}

describe('logins', () => {
  it('many instances of an app at the same moment cost one check, whether there is such a user or not', async () => {
    for (const name of ['shop', 'unknown']) {
      const { logins, checks } = world({ shop: 'right', root: 'r' });
      const outcomes = await Promise.allSettled(
        Array.from({ length: 100 }, () => logins.check(name, 'right', '10.0.0.1')),
      );
      expect(new Set(outcomes.map(({ status }) => status))).toEqual(
        new Set([name === 'shop' ? 'fulfilled' : 'rejected']),
      );
      expect(checks).toHaveLength(1);
    }
  });
});
