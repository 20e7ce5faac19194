import { existsSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { readIdentity } from '../../../apps/server/src/start/identity-file.js';
import { Operator } from '../../e2e/cli/operator.js';
import { connect, patience } from '../../e2e/cluster/shop-fixture.js';
import { MemberCluster } from '../../members/member-cluster.js';
import { countVoters } from '../story.js';
import { extract } from './archive.js';
import { versionsSince } from './center-content.js';
import { type VoterRecord } from './voter-content.js';

it.for(versionsSince('0.5.0'))(
  'opens a restored member of %s, and promotes its second voter',
  async (version) => {
    const cluster = await MemberCluster.create('conclave', 1);
    onTestFinished(() => cluster.remove());
    const [voter] = cluster.members;
    extract(version, voter.directory);
    rmSync(voter.dataDirectory, { recursive: true });
    renameSync(join(voter.directory, 'voter/data'), voter.dataDirectory);
    const record = JSON.parse(readFileSync(join(voter.directory, 'voter/voter.json'), 'utf8')) as VoterRecord;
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
