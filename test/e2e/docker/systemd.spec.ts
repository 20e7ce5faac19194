import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { hasProgram } from '../../members/member-process.js';
import { dockerFolder, variablesOf } from './dockerfile.js';
import { LocalContainers, readyLine } from './local-containers.js';

const read = (name: string): string => readFileSync(join(dockerFolder, 'systemd', name), 'utf8');
const unit = read('conclave.service');
const settingsOf = (name: string): string[] =>
  [...unit.matchAll(new RegExp(`^${name}=(.*)`, 'gm'))].map(([, value]) => value!);

describe('the systemd unit', () => {
  it.skipIf(!hasProgram('systemd-analyze'))('passes `systemd-analyze verify`', () => {
    const folder = mkdtempSync(join(tmpdir(), 'conclave-unit-'));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    const file = join(folder, 'conclave.service');
    // The executable must exist.
    writeFileSync(file, unit.replace('/usr/local/bin/conclave', process.execPath));
    const { status, stderr } = spawnSync('systemd-analyze', ['verify', file], { encoding: 'utf8' });
    // An unknown setting is only a warning.
    expect(stderr).not.toContain('conclave.service');
    expect(status, stderr).toBe(0);
  });

  it('starts three members with the example settings, and they take backups', async () => {
    const containers = new LocalContainers();
    onTestFinished(() => containers.sandbox.remove());
    containers.sandbox.installServer(containers.image);
    const names = ['a', 'b', 'c'];
    await containers.addHosts(names.map((name) => `${name}.example`));
    await containers.fillWithCertificates('tls');
    const example = read('conclave.env')
      .split('\n')
      .filter((line) => /^[A-Z]/.test(line));
    const shared = variablesOf([...settingsOf('Environment'), ...example]);
    expect(shared['CONCLAVE_AUTO_COMPACTION_RETENTION']).toBe('1h');

    const members = names.map((name) =>
      containers.start({
        host: `${name}.example`,
        command: settingsOf('ExecStart')[0]!.replace('/usr/local/bin/', '').split(' '),
        env: {
          ...shared,
          CONCLAVE_NAME: name,
          CONCLAVE_ADVERTISE_CLIENT_URLS: `https://${name}.example:2379`,
          CONCLAVE_INITIAL_ADVERTISE_PEER_URLS: `https://${name}.example:2380`,
        },
        mounts: {
          [`/var/lib/${settingsOf('StateDirectory')[0]}`]: `data-${name}`,
          [settingsOf('ReadWritePaths')[0]!]: `backups-${name}`,
          '/etc/conclave/tls': 'tls',
        },
      }),
    );
    await Promise.all(members.map((member) => member.says(readyLine)));
    for (const name of names)
      await expect.poll(() => containers.backupsIn(`backups-${name}`)).toHaveLength(1);
  });
});
