import { etcdserverpb } from '@conclave/protocol';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { hasProgram, MemberProcess } from '../members/member-process.js';
import { textOf } from './answer-text.js';
import { Chance } from './chance.js';
import { type Step } from './operations.js';
import { RpcClient } from './rpc-client.js';
import { Subject } from './subject.js';
import { overlappingTxn } from './txn-rules.js';

const seeds = process.env['CONCLAVE_FULL'] === '1' ? 200 : 3;
const seedsPerTest = Math.min(seeds, 20);
const txnsPerSeed = 60;
const everything = { key: Buffer.from([0]), range_end: Buffer.from([0]) };
const all = { kind: 'range', request: etcdserverpb.RangeRequest.fromPartial(everything) } as const;

async function hashOf(address: string): Promise<string> {
  const { HashKVRequest, HashKVResponse } = etcdserverpb;
  const client = new RpcClient(address);
  const path = '/etcdserverpb.Maintenance/HashKV';
  const outcome = await client.call(path, { revision: 0n }, HashKVRequest, HashKVResponse);
  client.close();
  return 'ok' in outcome ? `hash ${outcome.ok.hash}` : outcome.message;
}

describe.skipIf(!hasProgram('etcd'))('transactions whose keys and ranges overlap', () => {
  const members: MemberProcess[] = [];
  let subjects: Subject[];
  const outcomes = { accepted: 0, rejected: 0 };

  beforeAll(async () => {
    members.push(await MemberProcess.create('etcd'), await MemberProcess.create('conclave'));
    await Promise.all(members.map((member) => member.start()));
    subjects = members.map((member) => new Subject(member.kind, member.address));
  });

  afterAll(async () => {
    for (const subject of subjects) subject.close();
    await Promise.all(members.map((member) => member.remove()));
  });

  const both = <T>(act: (subject: Subject) => Promise<T>): Promise<T[]> => Promise.all(subjects.map(act));

  for (let first = 0; first < seeds; first += seedsPerTest) {
    const last = first + seedsPerTest - 1;
    it(`are accepted, rejected and applied as on etcd, seeds ${first} to ${last}`, async () => {
      outcomes.accepted = outcomes.rejected = 0;
      for (let seed = first; seed <= last; seed++) await compareSeed(seed);
      expect(outcomes.accepted).toBeGreaterThan(seedsPerTest * 10);
      expect(outcomes.rejected).toBeGreaterThan(seedsPerTest * 10);
    });
  }

  async function compareSeed(seed: number): Promise<void> {
    const chance = new Chance(seed);
    await both((subject) => subject.begin());
    const watch = etcdserverpb.WatchCreateRequest.fromPartial({ ...everything, prev_kv: true });
    await both((subject) => subject.run({ kind: 'watch', request: watch, back: undefined }));
    for (let at = 0; at < txnsPerSeed; at++) {
      const step: Step = { kind: 'txn', request: overlappingTxn(chance) };
      const where = `seed ${seed}, transaction ${at}: ${textOf(step)}`;
      const [theirs, ours] = await both((subject) => subject.run(step));
      expect(ours, where).toBe(theirs);
      if (theirs!.startsWith('error')) outcomes.rejected++;
      else outcomes.accepted++;
      const back = chance.chance(0.5) ? chance.below(3) : undefined;
      const [left, right] = await both((subject) => subject.run({ ...all, back }));
      expect(right, `what is stored after ${where}`).toBe(left);
    }
    // The watch starts in the past, so its events are read from the log.
    await both((subject) => subject.run({ kind: 'watch', request: watch, back: 20 }));
    await both((subject) => subject.settle());
    expect(subjects[1]!.watchLogs(), `events of seed ${seed}`).toBe(subjects[0]!.watchLogs());
    for (const subject of subjects) subject.end();
    const [theirHash, ourHash] = await Promise.all(members.map(({ address }) => hashOf(address)));
    expect(ourHash, `hash after seed ${seed}`).toBe(theirHash);
  }
});
