import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { createClient } from '@conclave/client';
import { repositoryRoot } from '../../members/member-process.js';
import { containerOf, members, restores, services } from './compose-file.js';
import { imageCommand } from './dockerfile.js';
import { LocalContainers, readyLine } from './local-containers.js';

describe('the files for containers', () => {
  it('copy only what exists', () => {
    const rules = readFileSync(join(repositoryRoot, '.dockerignore'), 'utf8').split('\n');
    const copied = rules.filter((rule) => rule.startsWith('!')).map((rule) => rule.slice(1));
    expect(copied).toContain('bin');
    for (const path of copied) expect(existsSync(join(repositoryRoot, path)), path).toBe(true);
  });

  it('build the image in one service only', () => {
    expect(Object.keys(services).filter((name) => 'build' in services[name]!)).toEqual([members[0]]);
  });

  it('give every member its own host name, one hour of retention and hourly backups', () => {
    expect(members).toHaveLength(3);
    for (const name of members) {
      expect(services[name]).toMatchObject({
        hostname: name,
        environment: { CONCLAVE_AUTO_COMPACTION_RETENTION: '1h', CONCLAVE_BACKUP_INTERVAL: '1h' },
      });
      expect(services[name]!.command).toContain(`--name=${name}`);
      const published = services[name]!.ports![0]!.split(':')[1];
      expect(services[name]!.command).toContain(
        `--advertise-client-urls=http://${name}:2379,http://localhost:${published}`,
      );
    }
  });

  describe('when their members run', () => {
    let containers: LocalContainers;
    const clientOf = (name: string) =>
      createClient({ endpoints: [containers.address(name, 2379)], requestTimeout: '30s' });

    async function startMembers(): Promise<number[]> {
      const started = members.map((name) => containers.start(containerOf(name)));
      await Promise.all(started.map((member) => member.says(readyLine)));
      return started.map(({ pid }) => pid!);
    }

    beforeAll(async () => {
      containers = new LocalContainers();
      containers.sandbox.installServer(containers.image);
      await containers.addHosts(members);
    });

    afterAll(() => containers.sandbox.remove());

    it('form one healthy cluster that takes backups and is restored after losing its data volumes', async () => {
      const pids = await startMembers();
      // In a container the member is process 1. Here the health check needs its process id.
      const checkHealth = (pid: number) =>
        containers.run({ host: '', command: [...imageCommand('HEALTHCHECK'), String(pid)], mounts: {} });
      // The first HTTP request loads the HTTP server and can time out. A container engine also retries.
      await vi.waitFor(() => Promise.all(pids.map(checkHealth)));
      await expect(checkHealth(0)).rejects.toMatchObject({ code: 1 });
      {
        await using writer = clientOf(members[0]!);
        await writer.kv.put('k', 'v');
      }
      const backup = await containers.newBackupIn('backups', members[2]);

      await containers.sandbox.killAll();
      for (const name of members) containers.deleteVolume(containerOf(name).mounts['/var/lib/conclave']!);
      await Promise.all(restores.map((name) => containers.run(containerOf(name, { RESTORE_FILE: backup }))));
      await startMembers();
      await using reader = clientOf(members[1]!);
      expect((await reader.kv.get('k'))?.text).toBe('v');
    });
  });
});
