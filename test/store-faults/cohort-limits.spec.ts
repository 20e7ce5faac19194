import { compare, createClient } from '@conclave/client';
import { decodeGray, decodeShard } from '@conclave/config-model';
import { expect, it, onTestFinished } from 'vitest';
import { StoreWriter } from '../../apps/center/src/platform/store/store-writer.js';
import { CohortWrites } from '../../apps/center/src/release/rollout/cohort-writes.js';
import { type RolloutRow } from '../../apps/center/src/release/rollout/rollout-row.js';
import { hasProgram, MemberProcess } from '../members/member-process.js';

const head = {
  release: 1n,
  sha256: '0'.repeat(64),
  format: 'yaml',
  extends: [],
  group: [],
  content: '',
} as const;

/** Apps with one canary each, the step's comparisons, and whether their shards fit. */
const steps = [
  [3_844, 4, true],
  [4_200, 4, false],
  [400, 106, true],
  [400, 120, false],
] as const;

it.for(['conclave', 'etcd'] as const)(
  "%s accepts a rollout's largest steps, with shards or else a list",
  async (kind, test) => {
    test.skip(kind === 'etcd' && !hasProgram('etcd'));
    const member = await MemberProcess.create(kind);
    onTestFinished(() => member.remove());
    await member.start();
    const client = createClient({ endpoints: [member.address], requestTimeout: '60s' });
    onTestFinished(() => client.close());
    const writer = new StoreWriter(client, () => 0);
    for (const [at, [apps, conditions, isSharded]] of steps.entries()) {
      const cohort = Array.from({ length: apps }, (_, n) => ({
        app: `app${n}`,
        instance: `pod-${n}`,
        readsShards: true,
      }));
      const documents = [{ app: 'platform', namespace: 'base' }];
      const row = { id: 'a', env: `env${at}`, documents, progress: { cohort } } as unknown as RolloutRow;
      await writer.commit(
        Array.from({ length: conditions }, (_, n) => compare.missing(`key${n}`)),
        new CohortWrites(writer).operations(row, [head], { rows: [], conditions, operations: 0 }),
      );
      const { entries } = await client.kv.range(`/conclave/config/${row.env}/`, { prefix: true });
      const listed = decodeGray(entries.at(-1)!.text, 'rule').match.instances!;
      const sharded = entries.slice(0, -1).flatMap(({ text }) => decodeShard(text));
      expect([sharded.length, listed.length]).toEqual(isSharded ? [apps, 0] : [0, apps]);
    }
  },
);
