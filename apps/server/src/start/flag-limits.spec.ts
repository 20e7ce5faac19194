import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { GrpcChannel, nodeRuntime } from '@conclave/grpc';
import { etcdserverpb } from '@conclave/protocol';
import { describe, expect, it } from 'vitest';
import { startEmbedded } from '../embed.js';
import { type Flag } from '../options/flag.js';
import { flagTable, type OptionName, optionNames } from '../options/flag-table.js';

interface Limits {
  readonly option: OptionName;
  readonly least: string;
  readonly greatest: string;
}

/** The limits of all numbers and durations, as shown by `--help`. */
const limits: readonly Limits[] = optionNames.flatMap((option) => {
  const flag: Flag<unknown> = flagTable[option];
  const found = /between (\S+) and (\S+)$/.exec(flag.expects);
  return found === null ? [] : [{ option, least: found[1] ?? '', greatest: found[2] ?? '' }];
});

type Texts = Partial<Record<OptionName, string>>;
const at = (bound: 'least' | 'greatest', chosen = limits): Texts =>
  Object.fromEntries(chosen.map((each) => [each.option, each[bound]]));

/** Starts a member on the disk, writes through a client and stops the member. Returns the revision. */
async function write(options: Texts): Promise<bigint | undefined> {
  const folder = mkdtempSync(join(tmpdir(), 'conclave-limits-'));
  const listenPeerUrls = 'http://127.0.0.1:0';
  const member = await startEmbedded({
    port: 0,
    dataDir: join(folder, 'data'),
    options: { ...options, listenPeerUrls, backupDir: join(folder, 'backups') },
  });
  try {
    const { port } = new URL(member.endpoint);
    const channel = new GrpcChannel({ target: { host: '127.0.0.1', port: Number(port) } }, nodeRuntime);
    const put = etcdserverpb.PutRequest.fromPartial({ key: Buffer.from('k'), value: Buffer.from('v') });
    const request = etcdserverpb.PutRequest.encode(put).finish();
    const { message } = await channel.unary('/etcdserverpb.KV/Put', request);
    await channel.close();
    return etcdserverpb.PutResponse.decode(message).header?.revision;
  } finally {
    await member.stop();
    rmSync(folder, { recursive: true });
  }
}

/** The retention is a number too, but its limits depend on the mode. */
const retentions: readonly Texts[] = [
  { autoCompactionRetention: '1s' },
  { autoCompactionRetention: '2501999792h' },
  { autoCompactionMode: 'revision', autoCompactionRetention: '1' },
  { autoCompactionMode: 'revision', autoCompactionRetention: '999999999999999' },
];

const isFull = process.env['CONCLAVE_FULL'] === '1';

describe('a member serves', () => {
  it.each(['least', 'greatest'] as const)('with every number and duration at its %s', async (bound) => {
    expect(limits.length).toBeGreaterThan(15);
    const retention = retentions[bound === 'least' ? 0 : 1];
    expect(await write({ ...at(bound), ...retention })).toBe(2n);
  });

  it
    .runIf(isFull)
    .each([...limits.flatMap((each) => [at('least', [each]), at('greatest', [each])]), ...retentions])(
    'with one limit alone: %j',
    async (texts) => {
      // The election timeout must be at least five heartbeat intervals.
      const election = 'heartbeatInterval' in texts ? { electionTimeout: '50s' } : {};
      const heartbeat = 'electionTimeout' in texts ? { heartbeatInterval: '1' } : {};
      expect(await write({ ...election, ...heartbeat, ...texts })).toBe(2n);
    },
  );
});
