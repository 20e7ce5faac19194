import { etcdserverpb } from '@conclave/protocol';
import { describe, expect, it } from 'vitest';
import { type StoredCluster } from '../engine/engine-options.js';
import { type OptionName } from '../options/flag-table.js';
import { optionsFrom } from '../options/server-options.js';
import { silentLogger } from '../restore/restore-target.js';
import { type StoredIdentity } from './identity-file.js';
import { type AskMembers } from './membership.js';
import { optionsDisk } from './options-disk.js';
import { RebuildGuard } from './rebuild-guard.js';

const peerUrl = (n: number): string => `http://m${n}.example:2380`;

function member(n: number, fields: Partial<etcdserverpb.Member> = {}): etcdserverpb.Member {
  const urls = { peerURLs: [peerUrl(n)], clientURLs: [`http://m${n}.example:2379`] };
  return etcdserverpb.Member.fromPartial({ ID: BigInt(n), name: `m${n}`, ...urls, ...fields });
}

const three = [1, 2, 3].map((n) => member(n));

/** Differences from the default: m1 was restored alone, while m2 and m3 run. */
interface Situation {
  readonly flags?: Partial<Record<OptionName, string>>;
  readonly identity?: Partial<StoredIdentity>;
  readonly stored?: Partial<StoredCluster>;
  /** The member list of each running member. */
  readonly running?: Readonly<Record<number, readonly etcdserverpb.Member[]>>;
}

/** Resolves with the URLs that were queried. */
async function start({
  flags,
  identity,
  stored,
  running = { 2: three, 3: three },
}: Situation): Promise<string[]> {
  const texts = { name: 'm1', dataDir: '/data', initialAdvertisePeerUrls: peerUrl(1), ...flags };
  const queried: string[] = [];
  const ask: AskMembers = (url) => {
    queried.push(url);
    const n = Number(/m(\d)/.exec(url)?.[1]);
    if (!(n in running)) return Promise.reject(new Error('connection refused'));
    return Promise.resolve({ clusterId: 0xc1n, memberId: BigInt(n), members: running[n] });
  };
  const formerPeerUrls = [1, 2, 3].map(peerUrl);
  const own = { clusterId: 0xc1n, memberId: 0x99n, clusterToken: '', formerPeerUrls, ...identity };
  const guard = new RebuildGuard(optionsFrom(texts, optionsDisk).options, own, ask, silentLogger);
  const pendingRestore = { index: 9, backupAt: 1 };
  await guard.check({ members: [], pendingRestore, forcesNewCluster: false, ...stored });
  return queried;
}

const recovery: Situation = {
  identity: { memberId: 1n, formerPeerUrls: undefined },
  stored: { members: three, pendingRestore: undefined, forcesNewCluster: true },
};
const elsewhere = { initialAdvertisePeerUrls: peerUrl(7) };
const bothList = (...members: etcdserverpb.Member[]): Situation => ({ running: { 2: members, 3: members } });

describe('a rebuilt member', () => {
  it('is rejected with the steps for replacing a member', async () => {
    await expect(start({})).rejects.toThrow(
      /cluster c1: .*\(m2, m3\).* No data was changed\. To replace .*member remove 1.*member add m1 --peer-urls=http:\/\/m1.example:2380 --learner/,
    );
    await expect(start(recovery)).rejects.toThrow('start without the recovery flag');
  });

  it.each<[string, Situation]>([
    ['after an exact restore', { stored: { pendingRestore: undefined } }],
    ['if it knows only one peer', { identity: { formerPeerUrls: [peerUrl(2)] } }],
    [
      'if only --initial-cluster names a peer',
      {
        identity: { formerPeerUrls: undefined },
        flags: { initialCluster: `m1=${peerUrl(1)},m2=${peerUrl(2)}` },
      },
    ],
    [
      'if only its client URL is listed',
      { flags: { ...elsewhere, advertiseClientUrls: 'http://M1.example:2379' } },
    ],
    ['in the place of a learner', { running: { 2: [member(1, { isLearner: true }), member(2)] } }],
    [
      'at a restart while its recovery is pending',
      {
        identity: { ...recovery.identity, foundingMembers: [{ id: 2n, name: 'm2', peerUrls: [peerUrl(2)] }] },
        stored: { pendingRestore: { index: 9 } },
      },
    ],
  ])('is rejected %s', async (_, situation) => {
    await expect(start(situation)).rejects.toThrow('would split cluster');
  });

  it.each<[string, Situation]>([
    ['next to one old member of three', { ...recovery, running: { 2: three } }],
    ['next to half of the voters', bothList(...three, member(4))],
    ['next to a voter and a learner', bothList(member(1), member(2), member(3, { isLearner: true }))],
    [
      'next to one member with two URLs',
      { running: { 2: three }, identity: { formerPeerUrls: [peerUrl(2), 'http://m2.example:2381'] } },
    ],
    ['next to a cluster with another ID', { identity: { clusterId: 0xc2n } }],
    ['if only a minority still lists it', { running: { 2: three, 3: three.slice(1) } }],
    ['as a rehearsal of a restore', { flags: elsewhere }],
    ['as a rehearsal of a recovery', { ...recovery, flags: elsewhere }],
    [
      'as a rehearsal, if another machine advertises localhost',
      {
        flags: elsewhere,
        ...bothList(member(1, { clientURLs: ['http://localhost:2379'] }), member(2), member(3)),
      },
    ],
    ['after the members that were restored with it', { identity: { memberId: 1n } }],
  ])('starts %s', async (_, situation) => {
    expect(await start(situation)).toContain(peerUrl(2));
  });

  it('queries no peer once it has served', async () => {
    expect(await start({ stored: { pendingRestore: undefined, members: three } })).toEqual([]);
  });
});
