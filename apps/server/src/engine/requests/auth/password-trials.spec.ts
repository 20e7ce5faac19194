import { ProtocolError } from '@conclave/protocol';
import { describe, expect, it } from 'vitest';
import { type User } from '../../auth/account.js';
import { ManualClock } from '../../platform/manual-clock.js';
import { PasswordTrials } from './password-trials.js';

const checkMs = 50;

/** Users whose hash is their password. A check takes 50 ms. */
function world(passwords: Record<string, string>) {
  const clock = new ManualClock();
  const checks: number[] = [];
  const user = (name: string): User | undefined =>
    Object.hasOwn(passwords, name) ? { name, password: passwords[name], roles: [], since: 1 } : undefined;
  const check = async (name: string, password: string): Promise<User> => {
    checks.push(clock.now());
    await new Promise<void>((resolve) => clock.after(checkMs, resolve));
    if (passwords[name] !== password) throw ProtocolError.of('AuthFailed');
    return user(name)!;
  };
  const trials = new PasswordTrials({ check }, { user }, clock);
  const settle = async <T>(promises: readonly Promise<T>[]): Promise<T[]> => {
    const all = Promise.all(promises);
    let isDone = false;
    void all.then(() => (isDone = true));
    while (!isDone) {
      clock.advance(1);
      await new Promise((resolve) => setImmediate(resolve));
    }
    return all;
  };
  return { trials, checks, settle };
}

describe('passwords that are shown while authentication is off', () => {
  it('are checked one after the other, with pauses', async () => {
    const { trials, checks, settle } = world({ a: '1', b: '2', c: '3' });
    const asked = ['a', 'b', 'c'].map((name) => trials.isRight(name, '2', ''));
    expect(await settle(asked)).toEqual([false, true, false]);
    const pauses = checks.slice(1).map((at, index) => at - (checks[index] ?? 0));
    for (const pause of pauses) expect(pause).toBeGreaterThanOrEqual(2 * checkMs);
  });

  it('a wrong one is checked once, until the user has another one', async () => {
    const passwords = { shop: 'right' };
    const { trials, checks, settle } = world(passwords);
    const wrong = () => settle([trials.isRight('shop', 'wrong', '')]);
    expect([...(await wrong()), ...(await wrong())]).toEqual([false, false]);
    expect(checks).toHaveLength(1);
    passwords.shop = 'wrong';
    expect(await wrong()).toEqual([true]);
    expect(await settle([trials.isRight('eve', 'right', '')])).toEqual([false]);
    expect(checks).toHaveLength(2);
  });
});
