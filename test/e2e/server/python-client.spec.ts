import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { MemberCluster } from '../../members/member-cluster.js';
import { hasProgram, repositoryRoot } from '../../members/member-process.js';
import { TestAuthority } from '../grpc-interop/certificates.js';
import { runCommand } from './command.js';

/** The interpreter for which Debian installs packages. */
const python = '/usr/bin/python3';
const hasPackage = existsSync('/usr/lib/python3/dist-packages/etcd3');
const password = 'the-password-of-app';

describe.skipIf(!hasPackage || !hasProgram('etcdctl')).each([1, 3])(
  'the Python package etcd3, with a user, on %i members',
  (size) => {
    const folder = mkdtempSync(join(tmpdir(), 'conclave-python-'));
    const authority = new TestAuthority(folder);
    let cluster: MemberCluster;

    beforeAll(async () => {
      authority.issue('member');
      const tls = [`--cert-file=${join(folder, 'member.pem')}`, `--key-file=${join(folder, 'member.key')}`];
      const flags = [...tls, '--bcrypt-cost=4'];
      cluster = await MemberCluster.create('conclave', size, { clientScheme: 'https', flags });
      await cluster.start();
      const commands = [
        'user grant-role root root',
        'role add app',
        'role grant-permission app readwrite --prefix=true app/',
        'role grant-permission app readwrite --prefix=true /locks/',
        `user add app:${password}`,
        'user grant-role app app',
        'auth enable',
      ];
      const run = async (command: string) => {
        const { clientPort } = cluster.members[0]!;
        const place = [
          `--endpoints=https://localhost:${clientPort}`,
          `--cacert=${authority.certificatePath}`,
        ];
        const environment = { ETCDCTL_API: '3' };
        const { code, stderr } = await runCommand('etcdctl', [...place, ...command.split(' ')], {
          environment,
        });
        expect(code, `${command}: ${stderr}`).toBe(0);
      };
      // The first user is rejected until all members are connected.
      await vi.waitFor(() => run(`user add root:${password}`));
      for (const command of commands) await run(command);
    });

    afterAll(async () => {
      await cluster.remove();
      rmSync(folder, { recursive: true });
    });

    it('reads, writes, watches, leases and locks with the rights of the user', async () => {
      const script = join(repositoryRoot, 'test/e2e/server/python-client.py');
      const port = String(cluster.members.at(-1)!.clientPort);
      const given = [script, authority.certificatePath, port, 'app', password];
      const { stdout, stderr } = await runCommand(python, given);
      expect(stdout.toString('utf8').split('\n'), stderr).toEqual([
        'get 1',
        "prefix ['app/a']",
        'transaction True',
        'watch True',
        'lease 1',
        'revoked None',
        'lock True',
        'other key etcdserver: permission denied',
        'other prefix etcdserver: permission denied',
        'wrong password etcdserver: authentication failed, invalid user ID or password',
        '',
      ]);
    });
  },
);
