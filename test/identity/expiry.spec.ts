import { CenterClient } from '@conclave/center-api';
import { fakeConclave } from '@conclave/client/testing';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { openTestCenter, type TestCenter } from '../../apps/center/src/testing/test-center.js';
import { password, startUsers, type Users } from '../isolation/users.js';
import { consoleClient } from './console-client.js';
import { TokenIssuer } from './token-issuer.js';

// Only the center's clock moves. The leases stay alive, as they do after leader changes.
let now = 1_800_000_000_000;
const minuteMs = 60_000;
const issuer = new TokenIssuer(() => now);
const store = fakeConclave().client();
let users: Users;
let center: TestCenter;
let url: string;
let root: CenterClient;

beforeAll(async () => {
  users = await startUsers();
  center = await openTestCenter(store, {
    hasRoutes: true,
    wall: () => now,
    member: users.member,
    providers: issuer,
  });
  await center.app.listen(0, '127.0.0.1');
  url = await center.app.getUrl();
  root = consoleClient(url);
  await root.logIn({ name: 'root', password });
});

afterAll(async () => {
  await center.close();
  await Promise.all([store.close(), users.close()]);
});

async function expectLifetime(session: string, minutes: number) {
  const client = new CenterClient({ url, session });
  now += minutes * minuteMs - 1;
  expect((await client.session()).expiresAt).toBe(now + 1);
  now += 1;
  await expect(client.apps()).rejects.toMatchObject({ code: 'login-needed' });
  expect(await root.sessions.list()).toEqual([]);
}

it('accepts a code for five minutes, and its session for 12 hours', async () => {
  const [timely, late] = [await root.sessions.startCliLogin(), await root.sessions.startCliLogin()];
  now += 5 * minuteMs - 1;
  await root.sessions.decideCliLogin(timely.code, true);
  now += 1;
  await expect(root.sessions.decideCliLogin(late.code, true)).rejects.toThrow('has expired');
  expect(await root.sessions.cliLoginResult(late)).toEqual({ state: 'ended' });
  now -= 1;
  await expectLifetime(timely.token, 12 * 60);
});

it("ends a pipeline's session after the minutes of its rule", async () => {
  await root.signIn.createRule({ ...issuer.rule('short'), minutes: 10 });
  await expectLifetime((await root.sessions.logInPipeline({ idToken: issuer.token() })).token, 10);
});

it('limits the anonymous logins that one address can start in a minute', async () => {
  for (let count = 0; count < 100; count += 1) await root.sessions.startCliLogin();
  await expect(root.sessions.startCliLogin()).rejects.toThrow('retry in a minute');
  now += minuteMs;
  expect((await root.sessions.startCliLogin()).code).toMatch(/^[B-Z]{4}-[B-Z]{4}$/);
});
