import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { createClient } from '@conclave/client';
import { expect, it, onTestFinished } from 'vitest';
import { startFixture } from '../../behavior/behavior-fixture.js';
import { createMembers } from '../../behavior/in-process-member.js';
import { MemberProcess, type MemberProcessOptions } from '../../members/member-process.js';
import { Operator } from './operator.js';

const quotaBytes = 2 * 1024 * 1024;
/** Each round of lock traffic writes half of the quota. Eight include a kill and a clean stop. */
const rounds = process.env['CONCLAVE_FULL'] === '1' ? 20 : 8;

async function startMember(
  flags: readonly string[],
  options: MemberProcessOptions = {},
): Promise<MemberProcess> {
  const member = await MemberProcess.create('conclave', { flags, ...options });
  onTestFinished(() => member.remove());
  await member.start();
  return member;
}

it('warns, lets root log in to a full store, and recovers with one command', async () => {
  const fixture = await startFixture({
    flags: [`--quota-backend-bytes=${quotaBytes}`],
    isOnDisk: true,
    isLazy: true,
  });
  const { member } = fixture;
  const cli = new Operator(member.address, { CONCLAVE_TOKEN: 'root:secret' });
  for (const line of ['user add root:secret', 'user grant-role root root', 'auth enable'])
    await cli.run(line);
  const put = () => cli.run('put history', { input: 'x'.repeat(100_000) });
  for (let count = 0; count < 17; count++) await put();
  await expect.poll(() => member.output).toMatch(/"warn".*\d\d% of its quota/);
  const fill = async (): Promise<void> => {
    for (let count = 0; count < 20; count++) await put();
  };
  await expect(fill()).rejects.toThrow(/etcdserver: mvcc: database space exceeded; .*conclave alarm recover/);
  await expect.poll(() => cli.text('alarm list')).toContain('NOSPACE');
  await expect(cli.run('endpoint health')).rejects.toThrow(
    /NOSPACE alarm on member [\da-f]{1,16}; .*conclave alarm recover/,
  );
  await expect.poll(() => member.output).toMatch(/"error".*conclave alarm recover/);

  let cookie = '';
  const api = (method: string, path: string, body?: object): Promise<Response> =>
    fetch(`${member.url}/api/v1${path}`, {
      method,
      headers: { cookie, 'content-type': 'application/json', 'conclave-author': 'person root' },
      ...(body && { body: JSON.stringify(body) }),
    });
  const login = await api('POST', '/session', { name: 'root', password: 'secret' });
  [cookie] = login.headers.getSetCookie()[0].split(';');
  expect((await api('GET', '/envs')).status).toBe(200);
  expect(await (await api('POST', '/envs', { name: 'dev' })).text()).toContain('conclave alarm recover');
  expect(await fixture.cli('config set shop/main a=1 --create --user=root:secret')).toMatchObject({
    code: 1,
    stderr: expect.stringContaining('conclave alarm recover') as string,
  });

  expect(await cli.text('alarm recover')).toContain('NOSPACE alarm cleared');
  expect(await cli.text('alarm recover')).toContain('no NOSPACE alarm');
  expect((await api('POST', '/envs', { name: 'dev' })).status).toBe(201);
  expect(await cli.text('get history --print-value-only')).toHaveLength(100_000);
  await api('DELETE', '/session', {});
  expect((await api('GET', '/envs')).status).toBe(401);
});

it('keeps the alarm when live keys fill the store, until some are deleted', async () => {
  const [member] = await createMembers('full');
  await member.start(`--quota-backend-bytes=${quotaBytes}`);
  const cli = new Operator(member.address);
  await cli.run('put a', { input: 'x'.repeat(1_000_000) });
  await member.stop();
  await member.start('--quota-backend-bytes=900000');
  await expect(cli.run('put b v')).rejects.toThrow('space exceeded');
  await expect(cli.run('alarm recover')).rejects.toThrow(/still full .*conclave del/);
  expect(await cli.json('alarm disarm')).toMatchObject([{ alarm: 'NOSPACE' }]);
  await expect(cli.run('put b v')).rejects.toThrow('space exceeded');
  for (const line of ['del a', 'alarm recover', 'put b v']) await cli.run(line);
});

it(
  `raises no alarm under lock traffic of ${rounds / 2} times the quota, with restarts`,
  { timeout: 300_000 },
  async () => {
    const member = await startMember([`--quota-backend-bytes=${quotaBytes}`], {
      environment: { CONCLAVE_DEFAULT_AUTO_COMPACTION_RETENTION: '1s' },
    });
    const cli = new Operator(member.address);
    // Long names reach the volume with few requests. Each lock writes its name twice: in a put and in a delete.
    const name = 'n'.repeat(4_000);
    const locksPerRound = Math.ceil(quotaBytes / 2 / (2 * name.length));
    for (let round = 0; round < rounds; round++) {
      const client = createClient({ endpoints: [member.address], requestTimeout: '30s' });
      onTestFinished(() => client.close());
      const locks = Array.from({ length: locksPerRound }, (_, at) =>
        client.locks.mutex(`${name}/${round}/${at}`),
      );
      await Promise.all(locks.map((lock) => lock.run(() => Promise.resolve(), { wait: '60s' })));
      const { revision } = await client.kv.range('k');
      await client.close();
      if (round % 5 === 2) {
        await member.stop(round % 2 === 0 ? 'SIGKILL' : 'SIGTERM');
        await member.start();
      }
      // The quota holds one retention period of traffic, so the next round waits until this one has expired.
      await expect.poll(() => cli.text(`get k --rev ${revision - 1n}`).catch(String)).toContain('compacted');
      await cli.run('defrag');
    }
    expect(await cli.json('alarm list')).toEqual([]);
  },
);

it('compacts history that expired while the member was stopped', async () => {
  const flags = ['--auto-compaction-retention=1h'];
  const first = await startMember([]);
  for (const value of ['1', '2']) await new Operator(first.address).run(`put k ${value}`);
  await first.stop();
  const sampling = await startMember(flags, { directory: first.directory });
  await expect.poll(() => existsSync(join(sampling.dataDirectory, 'member/compaction.json'))).toBe(true);
  expect(await new Operator(sampling.address).text('get k --rev 2')).toBe('k\n1\n');
  await sampling.stop('SIGKILL');
  const twoHoursLater = 'data:text/javascript,const now = Date.now; Date.now = () => now() + 7.2e6';
  const later = await startMember(flags, {
    directory: first.directory,
    nodeArguments: ['--import', twoHoursLater],
  });
  await expect.poll(() => later.output).toContain('compacted automatically');
  await expect(new Operator(later.address).run('get k --rev 2')).rejects.toThrow('compacted');
});
