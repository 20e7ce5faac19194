import { afterAll, beforeAll, expect, it } from 'vitest';
import { PasswordThread } from '../../apps/server/src/credentials/password-thread.js';
import { AuthState } from '../../apps/server/src/engine/auth/auth-state.js';
import { MemoryBackend } from '../../apps/server/src/engine/backend/memory-backend.js';
import { type Passwords } from '../../apps/server/src/engine/platform/passwords.js';
import { Logins } from '../../apps/server/src/engine/requests/auth/logins.js';

const isFull = process.env['CONCLAVE_FULL'] === '1';
const samples = 3_000;
/** Two means that differ by chance alone have a greater distance once in 100,000 runs. */
const distanceMax = 4.5;

const passwords = new PasswordThread(4);
afterAll(() => passwords.close());

interface Distribution {
  readonly mean: number;
  readonly variance: number;
}

function distributionOf(times: readonly number[]): Distribution {
  const mean = times.reduce((sum, time) => sum + time, 0) / times.length;
  const variance = times.reduce((sum, time) => sum + (time - mean) ** 2, 0) / (times.length - 1);
  return { mean, variance };
}

/** The distance of two means, in standard errors (Welch's t). */
function distance(a: readonly number[], b: readonly number[]): number {
  const [one, other] = [distributionOf(a), distributionOf(b)];
  return Math.abs(one.mean - other.mean) / Math.sqrt((one.variance + other.variance) / a.length);
}

let logins: Logins;
/** The hashes with which passwords were compared. */
const compared: string[] = [];

beforeAll(async () => {
  const auth = new AuthState(new MemoryBackend());
  for (const name of ['root', 'ann'])
    auth.setUser({ name, password: await passwords.hash(name), roles: [], since: 0 });
  auth.setUser({ name: 'certified', password: undefined, roles: [], since: 0 });
  const noting: Passwords = {
    hash: (password) => passwords.hash(password),
    matches: (password, hash) => (compared.push(hash), passwords.matches(password, hash)),
  };
  logins = new Logins(auth, noting, () => performance.now());
});

async function refusedIn(name: string): Promise<number> {
  const begin = performance.now();
  await expect(logins.check(name, 'wrong', '192.0.2.1')).rejects.toThrow('authentication failed');
  return performance.now() - begin;
}

it('a refused login costs the same for a user, for one without a password, and for a name that nobody has', async () => {
  for (const name of ['ann', 'certified', 'nobody']) {
    compared.length = 0;
    await refusedIn(name);
    expect(compared, name).toEqual([expect.stringMatching(/^\$2b\$04\$.{53}$/)]);
  }
});

it.runIf(isFull)('and takes as long', { timeout: 600_000 }, async () => {
  const times: Record<string, number[]> = { ann: [], certified: [], nobody: [] };
  // In turns, so that other work of the machine disturbs all alike.
  for (let round = 0; round < samples; round++)
    for (const [name, taken] of Object.entries(times)) taken.push(await refusedIn(name));
  expect(distance(times.ann!, times.nobody!)).toBeLessThan(distanceMax);
  expect(distance(times.ann!, times.certified!)).toBeLessThan(distanceMax);
});
