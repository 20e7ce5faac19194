import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, chownSync, existsSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { freePorts, hasProgram, MemberProcess } from '../members/member-process.js';

const versions = '/usr/lib/postgresql';
const canRun = hasProgram('patroni') && existsSync(versions) && process.getuid?.() === 0;

/** PostgreSQL refuses to run as root. */
function postgresUser(): { readonly uid: number; readonly gid: number } {
  const idOf = (flag: string): number => Number(execFileSync('id', [flag, 'postgres'], { encoding: 'utf8' }));
  return { uid: idOf('-u'), gid: idOf('-g') };
}

/**
 * The configuration of Patroni. It talks to the store in JSON, and requests a token when it has a user name.
 */
function configuration(folder: string, store: string, rest: number, sql: number): object {
  const [version] = readdirSync(versions);
  return {
    scope: 'test',
    name: 'one',
    restapi: { listen: `127.0.0.1:${rest}`, connect_address: `127.0.0.1:${rest}` },
    // Older releases ask for the members without their user, unless the host counts as a proxy (patroni issue 3573).
    etcd3: { host: store, use_proxies: true, username: 'app', password: 'secret' },
    bootstrap: {
      dcs: { ttl: 30, loop_wait: 1, retry_timeout: 5 },
      initdb: [{ encoding: 'UTF8' }, { 'auth-local': 'trust' }, { 'auth-host': 'trust' }],
    },
    postgresql: {
      listen: `127.0.0.1:${sql}`,
      connect_address: `127.0.0.1:${sql}`,
      data_dir: join(folder, 'data'),
      bin_dir: join(versions, version!, 'bin'),
      pgpass: join(folder, 'pgpass'),
      authentication: {
        superuser: { username: 'postgres', password: 'x' },
        replication: { username: 'copy', password: 'x' },
      },
      parameters: { unix_socket_directories: folder },
    },
  };
}

describe.skipIf(!canRun)('Patroni with a user name', () => {
  const folder = mkdtempSync(join(tmpdir(), 'conclave-patroni-'));
  let member: MemberProcess;
  let patroni: ChildProcess;
  let output = '';

  beforeAll(async () => {
    member = await MemberProcess.create('conclave');
    await member.start();
    const user = postgresUser();
    const file = join(folder, 'patroni.yml');
    // Written as JSON, which is valid YAML.
    const ports = await freePorts(2);
    writeFileSync(file, JSON.stringify(configuration(folder, member.address, ports[0], ports[1])));
    chownSync(folder, user.uid, user.gid);
    chmodSync(file, 0o644);
    patroni = spawn('patroni', [file], { ...user, cwd: folder, stdio: ['ignore', 'pipe', 'pipe'] });
    for (const stream of [patroni.stdout!, patroni.stderr!]) stream.on('data', (data) => (output += data));
  });

  afterAll(async () => {
    if (patroni !== undefined && patroni.exitCode === null) {
      patroni.kill('SIGTERM');
      await once(patroni, 'exit');
    }
    await member?.remove();
    rmSync(folder, { recursive: true, force: true });
  });

  it('founds a database cluster, leads it and keeps its lock', { timeout: 120_000 }, async () => {
    const isLeading = (): boolean => output.split('the leader with the lock').length > 3;
    while (!isLeading() && patroni.exitCode === null) await once(patroni.stderr!, 'data');
    expect(isLeading(), output).toBe(true);
    const key = Buffer.from('/service/test/leader').toString('base64');
    const answer = await fetch(`${member.url}/v3/kv/range`, {
      method: 'POST',
      body: JSON.stringify({ key }),
    });
    const { kvs } = (await answer.json()) as { kvs: readonly { value: string; lease: string }[] };
    expect(Buffer.from(kvs[0]!.value, 'base64').toString()).toBe('one');
    expect(kvs[0]!.lease).toMatch(/^\d+$/);
  });
});
