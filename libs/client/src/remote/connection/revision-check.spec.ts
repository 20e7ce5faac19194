import { etcdserverpb as pb } from '@conclave/protocol';
import { expect, it } from 'vitest';
import { type ClientWarning } from '../../base/host.js';
import { type ConnectionWorld, world } from '../../testing/connection-world.js';
import { type FakeMember } from '../../testing/fake-transport.js';

interface Checked extends ConnectionWorld {
  readonly member: FakeMember;
  readonly warnings: readonly ClientWarning[];
}

/** A client that has seen revision 10. */
async function connected(): Promise<Checked> {
  const warnings: ClientWarning[] = [];
  const created = world({ onWarning: (warning) => warnings.push(warning) }, ['a']);
  await created.client.ready();
  return { ...created, member: created.network.members.get('a')!, warnings };
}

function header(revision: bigint): pb.ResponseHeader {
  return { cluster_id: 1n, member_id: 1n, revision, raft_term: 3n };
}

function respondToReadsAt(member: FakeMember, revision: bigint): void {
  // The header has the same field number in all responses.
  member.answer = () =>
    Promise.resolve(pb.PutResponse.encode({ header: header(revision), prev_kv: undefined }).finish());
}

async function reconnect({ network, member, clock }: Checked, changes: Partial<FakeMember>): Promise<void> {
  network.crash('a');
  Object.assign(member, { mode: 'up', ...changes });
  await clock.advance(1_000);
}

/** Opens a watch, which the member confirms at `revision`. Returns its signals. */
async function watchConfirmedAt(
  { client, network, clock }: Checked,
  fromRevision: bigint,
  revision: bigint,
): Promise<string[]> {
  const signals: string[] = [];
  client.watch
    .open('key', { fromRevision, trackKeys: false })
    .subscribe((signal) => signals.push(signal.kind === 'batch' ? signal.batch.cause : signal.kind));
  await clock.settle();
  const created = pb.WatchResponse.create({ header: header(revision), created: true, watch_id: 1n });
  network.streams[0].observer.message(pb.WatchResponse.encode(created).finish());
  await clock.settle();
  return signals;
}

function reads({ network }: Checked): number {
  return network.calls.filter(({ path }) => path.endsWith('/Txn')).length;
}

it('warns with the remedy when an idle client reconnects to a store that went back', async () => {
  const checked = await connected();
  await reconnect(checked, { revision: 4n });
  expect(checked.warnings).toMatchObject([{ code: 'store-went-back' }]);
  expect(checked.warnings[0].message).toMatch(
    /from revision 10 to 4.*--recover-member.*On etcd.*--bump-revision/,
  );
});

it('does not warn of a member that lags, or of another cluster', async () => {
  const checked = await connected();
  respondToReadsAt(checked.member, 10n);
  await reconnect(checked, { revision: 4n });
  expect(reads(checked)).toBe(1);
  await reconnect(checked, { clusterId: 2n });
  expect(checked.warnings).toEqual([]);
});

it('sends no read to a member that is up to date, or has no leader', async () => {
  const checked = await connected();
  await reconnect(checked, {});
  expect(await watchConfirmedAt(checked, 11n, 10n)).toEqual(['live']);
  await reconnect(checked, { revision: 4n, hasLeader: false });
  expect(reads(checked)).toBe(0);
});

it.each([3n, 11n])(
  'notices a wipe behind an open connection at a watch from revision %d',
  async (fromRevision) => {
    const checked = await connected();
    respondToReadsAt(checked.member, 4n);
    expect(await watchConfirmedAt(checked, fromRevision, 4n)).toEqual(['stale', 'store-replaced']);
  },
);

it('lets a watch wait for a future revision on a member that lags', async () => {
  const checked = await connected();
  respondToReadsAt(checked.member, 10n);
  expect(await watchConfirmedAt(checked, 50n, 4n)).toEqual(['live']);
});
