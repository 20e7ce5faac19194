import { type ConclaveClient, type MigrationOptions } from '@conclave/client';
import { firstValueFrom } from 'rxjs';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { conclaveProgram } from '../../members/member-process.js';
import { Fixture } from '../../members/member-fixture.js';
import { runCommand } from '../server/command.js';

const username = 'shop@prod/k3f9xq';
let fixture: Fixture;

/** Runs a command line as an administrator would paste it. */
async function paste(commands: string): Promise<void> {
  const environment = { CONCLAVE_ENDPOINTS: fixture.address, CONCLAVE_PASSWORD: 'secret' };
  const script = `conclave() { "$0" "$NODE_SCRIPT" "$@"; }; ${commands}`;
  const { code, stderr } = await runCommand('bash', ['-c', script, process.execPath], {
    environment: { ...environment, NODE_SCRIPT: conclaveProgram },
  });
  expect(code, stderr).toBe(0);
}

beforeAll(async () => {
  fixture = await Fixture.start('conclave', { flags: ['--bcrypt-cost=4'] });
  const { cluster } = fixture.client();
  for (const name of ['root', username]) {
    await cluster.call('roleAdd', { name });
    await cluster.call('userAdd', { name, password: 'secret', hashedPassword: '', options: undefined });
    await cluster.call('userGrantRole', { user: name, role: name });
  }
  await cluster.call('authEnable', {});
});
afterAll(() => fixture.end());

function clientOf(scoping: MigrationOptions): ConclaveClient {
  const config = { app: 'shop', env: 'prod', cache: false, report: false } as const;
  return fixture.client({ auth: { username, password: 'secret' }, config, ...scoping });
}

async function denial(call: Promise<unknown>): Promise<string> {
  const error = await call.then(
    () => expect.unreachable('the call was permitted'),
    (caught: Error) => caught,
  );
  expect(error).toMatchObject({
    name: 'UnauthorizedError',
    code: 'unauthorized',
    reason: 'PermissionDenied',
  });
  return error.message;
}

const commandsIn = (message: string): string => message.slice(message.indexOf('conclave --user'));

describe('a permission error', () => {
  it.each<[string, string, (client: ConclaveClient) => Promise<unknown>]>([
    ["lock 'a'", 'locks/a/', ({ locks }) => locks.mutex('a').acquire()],
    ["lock 'a'", 'locks/a/', ({ locks }) => locks.mutex('a').tryAcquire()],
    ["lock 'a'", 'locks/a/', ({ locks }) => firstValueFrom(locks.mutex('a').queue$())],
    ["lock 'a' + 'b'", 'locks/b/', ({ locks }) => locks.mutex(['a', 'b']).acquire()],
    ["read-write lock 'a'", 'rwlocks/a/', ({ locks }) => locks.rwlock('a').queue()],
    ["election 'a'", 'elections/a.ceded', ({ elections }) => elections.election('a').campaign()],
    [
      "election 'a'",
      'elections/a/',
      ({ elections }) => firstValueFrom(elections.election('a').participate()),
    ],
    ["topic 'a'", 'topics/a/', ({ topics }) => topics.publish('a', '')],
    ["topic 'a'", 'topics/a/', ({ topics }) => firstValueFrom(topics.subscribe('a'))],
    ["service 'a'", 'services/a/', ({ services }) => services.register('a', { address: 'x' })],
    ["service 'a'", 'services/a/', ({ services }) => firstValueFrom(services.instances$('a'))],
    ["schedule 'a'", 'schedules/a/', ({ schedules }) => schedules.claim('a', new Date(0))],
  ])('names %s and %s', async (title, key, call) => {
    const message = await denial(call(clientOf({ scope: 'env' })));
    expect(message).toContain(`permission denied: ${title} needs`);
    expect(message).toContain(`${username} readwrite /conclave/scopes/prod/_env/${key}`);
  });

  it('reaches every caller of a lock, instead of making it look busy', async () => {
    const mutex = clientOf({ scope: 'env' }).locks.mutex('a');
    await denial(mutex.acquire());
    expect(await denial(mutex.tryAcquire())).toContain("lock 'a' needs");
  });

  it('has commands that grant both scopes of a migration, for all names of a family', async () => {
    const { locks } = clientOf({ scope: 'app', migrateFrom: 'global' });
    const commands = commandsIn(await denial(locks.mutex('invoice/7').acquire()));
    const grant = `conclave --user root role grant-permission --prefix ${username} readwrite`;
    expect(commands).toBe(`${grant} /conclave/scopes/prod/shop/ && ${grant} locks/invoice%2F`);
    await paste(commands);
    await locks.mutex('invoice/8').run(() => Promise.resolve());
    await locks.mutex(['invoice/8', 'invoice/9']).run(() => Promise.resolve());
    await locks.semaphore('invoice/8', { limit: 2 }).run(() => Promise.resolve());
    await denial(locks.mutex('invoices').acquire());
  });

  it('keeps a name as text in its commands', async () => {
    const election = clientOf({ scope: 'global' }).elections.election("-it's $(echo a) 锁\n\u0085", {
      raw: true,
    });
    const commands = commandsIn(await denial(election.campaign()));
    expect(commands).not.toMatch(/\p{Cc}/u);
    await paste(commands);
    // A second candidate reads the cession key.
    const first = await election.campaign();
    const second = clientOf({ scope: 'global' }).elections.election(election.name, { raw: true }).campaign();
    await expect.poll(() => election.candidates()).toHaveLength(2);
    await first.resign();
    await second;
  });
});
