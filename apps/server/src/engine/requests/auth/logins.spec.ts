import { describe, expect, it } from 'vitest';
import { type User } from '../../auth/account.js';
import { type AuthState } from '../../auth/auth-state.js';
import { Logins } from './logins.js';

/** Users whose hash is their password, and the hashes that were checked. */
function world(passwords: Readonly<Record<string, string>>) {
  const user = (name: string): User | undefined =>
    Object.hasOwn(passwords, name) ? { name, password: passwords[name], roles: [], since: 1 } : undefined;
  const checks: string[] = [];
  const matches = (password: string, hash: string): Promise<boolean> => {
    checks.push(hash);
    return Promise.resolve(password === hash);
  };
  const auth = { user } as unknown as AuthState;
  const logins = new Logins(auth, { matches, hash: () => Promise.reject(new Error('unused')) }, () => 0);
  return { logins, checks };
}

describe('logins', () => {
  it("spends the time of root's hash on a wrong app token, and does not accept root's password for it", async () => {
    const hashes = { token: '$2b$04$token', root: '$2b$10$root' };
    const { logins, checks } = world(hashes);
    await expect(logins.check('token', hashes.root, '10.0.0.1')).rejects.toMatchObject({
      reason: 'AuthFailed',
    });
    expect(checks.splice(0)).toEqual([hashes.token, hashes.root]);
    await logins.check('token', hashes.token, '10.0.0.1');
    expect(checks).toEqual([hashes.token]);
  });

  it('keeps a verified password out of the queue after a rehash', async () => {
    const hashes = { token: 'secret', root: 'r' };
    const { logins, checks } = world(hashes);
    await logins.check('token', 'secret', '10.0.0.1');
    hashes.token = 'another hash';
    await logins.check('token', 'secret', '10.0.0.1');
    expect(checks).toHaveLength(1);
  });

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
