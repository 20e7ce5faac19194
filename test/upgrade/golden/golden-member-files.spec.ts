import { existsSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { ClusterState } from '../../../apps/server/src/engine/apply/cluster-state.js';
import { startLmdb } from '../../../apps/server/src/engine/backend/lmdb-backend.fixture.js';
import { readIdentity } from '../../../apps/server/src/start/identity-file.js';
import { Operator } from '../../e2e/cli/operator.js';
import { connect, patience } from '../../e2e/cluster/shop-fixture.js';
import { MemberCluster } from '../../members/member-cluster.js';
import { MemberProcess } from '../../members/member-process.js';
import { countVoters } from '../story.js';
import { extract, type Version, versionsSince } from './archive.js';
import { type SurvivorRecord } from './recovery-content.js';
import { type VoterRecord } from './voter-content.js';

/** Gives the member the data directory in this folder of the archive, and returns the folder's record. */
function extractInto(member: MemberProcess, version: Version, folder: 'voter' | 'survivor'): unknown {
  extract(version, member.directory);
  rmSync(member.dataDirectory, { recursive: true });
  renameSync(join(member.directory, folder, 'data'), member.dataDirectory);
  return JSON.parse(readFileSync(join(member.directory, folder, `${folder}.json`), 'utf8'));
}

it.for(versionsSince('0.5.0'))(
  'opens a restored member of %s, and promotes its second voter',
  async (version) => {
    const cluster = await MemberCluster.create('conclave', 1);
    onTestFinished(() => cluster.remove());
    const [voter] = cluster.members;
    const record = extractInto(voter, version, 'voter') as VoterRecord;
    const files = join(voter.dataDirectory, 'member');
    expect(readIdentity(files)?.formerPeerUrls).toEqual([record.formerPeerUrl]);
    await voter.start();

    // The archive has no usable peer URLs.
    const joining = await cluster.prepareJoining('b');
    for (const { id, isLearner } of await connect(voter).cluster.members()) {
      const { peerUrl } = isLearner ? joining : voter;
      await new Operator(voter.address).run(`member update ${id.toString(16)} --peer-urls=${peerUrl}`);
    }
    expect(await countVoters(voter)).toBe(1);
    await joining.start();
    await expect.poll(() => countVoters(voter), patience).toBe(2);
    await expect.poll(() => existsSync(join(files, 'promotion.json'))).toBe(false);
    expect((await connect(joining).kv.get('greeting'))?.text).toBe('hello');
  },
);

it.for(versionsSince('0.6.0'))(
  'opens a recovered member of %s, and knows whom it has excluded',
  async (version) => {
    const survivor = await MemberProcess.create('conclave');
    onTestFinished(() => survivor.remove());
    const { excluded } = extractInto(survivor, version, 'survivor') as SurvivorRecord;
    const removals = async (): Promise<unknown[]> => {
      const backend = await startLmdb(join(survivor.dataDirectory, 'member/db'));
      onTestFinished(() => backend.close());
      const state = new ClusterState(backend);
      return excluded.map((id) => state.removalOf(BigInt(id)));
    };
    await survivor.start();
    const client = connect(survivor);
    expect((await client.kv.get('greeting'))?.text).toBe('hello');
    expect(await client.cluster.members()).toHaveLength(1);
    await client.close();
    await survivor.stop();
    expect(await removals()).toEqual(['forced', 'forced']);
  },
);

it.for(versionsSince('0.6.0'))('does not start a member that %s has quarantined', async (version) => {
  const member = await MemberProcess.create('conclave');
  onTestFinished(() => member.remove());
  extractInto(member, version, 'survivor');
  renameSync(join(member.directory, 'quarantine'), join(member.dataDirectory, 'member/quarantine'));
  expect(await member.startExpectingEnd()).toBe(1);
  expect(member.output).toMatch(/older than what it has acknowledged.*opens only with --recover-member/);
});
