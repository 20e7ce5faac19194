import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { type BehaviorFixture, startFixture } from '../../behavior/behavior-fixture.js';
import { InProcessMember } from '../../behavior/in-process-member.js';
import { adapted } from '../../docs/markdown.js';
import { useSamples } from '../../docs/samples.js';
import { hasProgram } from '../../members/member-process.js';

const apiSamples = await useSamples('etcd-api');
const migrationSamples = await useSamples('etcd-migration');

async function runScript(fixture: BehaviorFixture, script: string): Promise<string> {
  const { code, stdout, stderr } = await fixture.script(`set -e\n${script}`);
  expect(code, stderr).toBe(0);
  return stdout.toString();
}

describe.skipIf(!hasProgram('etcd') || !hasProgram('etcdctl'))('the page on etcd', () => {
  it('writes with etcdctl, and reads over JSON', async () => {
    const fixture = await startFixture({ isLazy: true });
    const { code, output } = apiSamples.take('etcdctl');
    const printed = await runScript(fixture, adapted(code, { '127.0.0.1:2379': fixture.member.address }));
    for (const part of output!.split('…')) expect(printed).toContain(part);
  });

  it('migrates a store with its hash and cluster ID, and converts it back', async () => {
    const etcd = await startFixture({ kind: 'etcd', isLazy: true });
    const folder = etcd.folder();
    const follow = (fixture: BehaviorFixture, script: string) =>
      runScript(fixture, `cd ${folder}\n${script}`);
    await etcd.run('put greeting hello');
    const hashOf = async (fixture: BehaviorFixture) =>
      /"hash": ?"?(\w+)/.exec(await fixture.run('endpoint hashkv --json'))![1];
    const hash = await hashOf(etcd);
    const status = await follow(etcd, migrationSamples.take('snapshot save etcd.db').code);
    const [, clusterId] = /"clusterId": ?"(\w+)"/.exec(status)!;

    const member = await InProcessMember.create({ name: 'default', isOnDisk: true });
    const restore = adapted(migrationSamples.take('--exact').code, { 'data.conclave': member.dataDirectory });
    const place = `--initial-cluster default=${member.peerUrl} --initial-advertise-peer-urls ${member.peerUrl}`;
    await follow(etcd, `CLUSTER_ID=${clusterId}\n${restore} ${place}`);
    onTestFinished(() => member.remove());
    await member.start('--center=off');
    const conclave = await startFixture({ member, isLazy: true });
    expect(await hashOf(conclave)).toBe(hash);
    expect(await conclave.run('status --json')).toContain(clusterId);

    await follow(conclave, migrationSamples.take('snapshot convert').code);
    expect(existsSync(join(folder, 'back.db'))).toBe(true);
  });
});
