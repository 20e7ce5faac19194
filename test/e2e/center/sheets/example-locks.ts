import { type Queue } from '@conclave/center-api';
import { type CenterFixture } from '../center-fixture.js';
import { type Answer } from './answers.js';

export const exampleScope = '/conclave/scopes/prod/shop';

/** Adds locks, an election with earlier leaders, and services to the example store. */
export async function fillLocks(fixture: CenterFixture): Promise<void> {
  const pods = [1, 2, 3, 4].map((number) => {
    const config = { app: 'shop', env: 'prod', instanceId: `worker-7c9d4-${number}`, cache: false } as const;
    return fixture.client({ scope: 'app', config, onWarning: () => undefined });
  });
  // Waiters never get their turn, and fail when the fixture closes their clients.
  const queue = (claim: Promise<unknown>): void => void claim.catch(() => undefined);
  for (const [at, { locks, elections, services }] of pods.entries()) {
    await services.register(at < 3 ? 'billing' : 'mail', {
      id: `worker-7c9d4-${at + 1}`,
      address: `http://10.0.3.${at + 11}:3000`,
      metadata: { zone: 'a' },
    });
    await locks.mutex(`order/${1_040 + at}`).acquire();
    await locks.rwlock('price-list').read.acquire();
    queue(locks.mutex('invoice/7').acquire());
    queue(locks.semaphore('export', { limit: at < 3 ? 3 : 2 }).acquire());
    if (at < 2) queue(locks.mutex([`account/${at + 1}`, `account/${at + 2}`]).acquire());
    const leadership = await elections.election('scheduler', { value: `worker-7c9d4-${at + 1}` }).campaign();
    await fetch(`${fixture.url}/api/v1/elections?env=prod`);
    if (at < pods.length - 1) await leadership.resign();
  }
  queue(pods[0].elections.election('scheduler').campaign());
  await pods[1].locks.mutex('schema-migration', { scope: 'env' }).acquire();
  await pods[2].locks.mutex('nightly-report', { migrateFrom: 'global' }).acquire();
}

/** The example store is too young for a long-held lock. */
export const withLongHeldLock: Answer = (path, _, answer) => {
  const since = { at: Date.now() - 900_000, isStartObserved: false };
  const lock: Queue = {
    id: `${exampleScope}/locks/invoice%2F7`,
    kind: 'mutex',
    name: 'invoice/7',
    scope: { kind: 'app', env: 'prod', app: 'shop' },
    holderCount: 1,
    waiterCount: 3,
    claims: [{ token: '81', key: '', value: '', isHolder: true, since }],
  };
  const issues = [{ kind: 'lock', app: 'shop', severity: 'warning', lock }];
  const notices = [{ ...issues[0], severity: 'notice', lock: { ...lock, name: 'indexer', waiterCount: 0 } }];
  return path === '/status' ? { envs: [{ env: 'prod', issues, notices }], recordsLogins: true } : answer;
};
