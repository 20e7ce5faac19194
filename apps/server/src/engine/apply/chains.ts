import { Buffer } from 'node:buffer';
import { crc32 } from 'node:zlib';
import { listed, type Pieces } from '@conclave/protocol';
import { type Backend } from '../backend/backend.js';
import { BackendError } from '../backend/backend-error.js';
import { type Entry } from '../raft/message.js';
import { type ApplyResult } from './apply-result.js';
import { Chain } from './chain.js';
import { type CommandFormat, newestCommandFormat } from './command.js';

/** The result of comparing this member with the others. */
export type Integrity = 'sound' | 'results-differ' | 'log-differs';

/** The values of both chains after an entry. */
export interface ChainValues {
  readonly log: bigint;
  readonly results: bigint;
}

/**
 * The row of table `meta` that stores the chains. It is written with each entry, in the same applied
 * boundary.
 *
 *     byte 0    the command format of the cluster: 1, or 2 from its first user or role on
 *     byte 1    what the comparison said: 0 sound, 1 results differ, 2 log differs
 *     4 u32     both lanes of the log chain, both lanes of the result chain, big endian
 *
 * Every release reads this row before it uses a store or a snapshot, and refuses a newer format. So a release
 * that knows no users and roles never serves their data to everybody.
 */
const key = 'chains';
const rowBytes = 18;
const integrities: readonly Integrity[] = ['sound', 'results-differ', 'log-differs'];

/** The number of entries for which the chains are remembered; a power of two. */
const rememberedEntries = 4_096;
/** The number of lanes that are remembered for an entry. */
const lanes = 4;

const noRow = new Uint8Array(0);
const scratch = Buffer.alloc(rowBytes);

/**
 * Two rolling checksums over everything that was applied: one over the entries (index, term, kind, data), and
 * one over their results (index, revision, error, body). Members with the same log and the same results have
 * the same chains at the same index. A chain that differs once stays different. So comparing a few indexes
 * finds every earlier difference.
 *
 * The chains are part of the applied state. A snapshot contains them, and after a restart they continue with
 * the store. The result of the comparison is stored beside them, so that a restart does not forget it.
 *
 * Invariant: the row equals the chains in memory at each applied boundary.
 */
export class Chains {
  private readonly log = new Chain();
  private readonly results = new Chain();
  private readonly indexes = new Float64Array(rememberedEntries);
  private readonly remembered = new Int32Array(lanes * rememberedEntries);
  private found: Integrity = 'sound';
  private inForce: CommandFormat = 1;

  /** @throws BackendError when the row is damaged or of a newer format. */
  constructor(private readonly backend: Backend) {
    this.reload();
  }

  /** The command format of the cluster. */
  get format(): CommandFormat {
    return this.inForce;
  }

  /** The first command of a newer format is applied. The format never returns to an older one. */
  raiseFormat(format: CommandFormat): void {
    this.inForce = format;
    this.write();
  }

  /** The result of the last comparison. A snapshot from the leader resets it. */
  get integrity(): Integrity {
    return this.found;
  }

  /** Adds an applied entry. The applied boundary ends after this. */
  fold({ index, term, kind, data }: Entry, { error, revision, body }: ApplyResult): void {
    const { log, results } = this;
    log.number(index);
    log.number(term);
    log.word(kind === 'config' ? 1 : 0);
    log.word(crc32(data));
    results.number(index);
    results.number(revision);
    results.word(error === undefined ? 0 : crc32(`${error.code} ${error.message}`) | 1);
    results.word(checksumOf(body));
    this.remember(index);
    this.write();
  }

  /** The chains after the entry at `index`. Undefined when the entry is not applied, or too old. */
  at(index: number): ChainValues | undefined {
    const slot = index & (rememberedEntries - 1);
    if (this.indexes[slot] !== index || index === 0) return undefined;
    const at = lanes * slot;
    const value = (lane: number): bigint => BigInt(this.remembered[at + lane] >>> 0);
    return { log: (value(0) << 32n) | value(1), results: (value(2) << 32n) | value(3) };
  }

  /** Stores the result of a comparison. It becomes durable with the applied entries. */
  judge(integrity: Integrity): void {
    this.found = integrity;
    this.write();
  }

  /** Reads the row again, because a snapshot replaced the state. @throws BackendError */
  reload(): void {
    const row = Buffer.from(this.backend.get('meta', key) ?? noRow);
    this.indexes.fill(0);
    if (row.length > 0 && row[0] > newestCommandFormat) throw newerFormat(row[0]);
    if (row.length > 0 && (row.length !== rowBytes || row[0] === 0 || row[1] >= integrities.length)) {
      throw new BackendError(
        'damaged-file',
        `The hash chains are stored in ${row.length} bytes that cannot be read.`,
      );
    }
    const at = (offset: number): number => (row.length === 0 ? 0 : row.readInt32BE(offset));
    this.inForce = row[0] === 2 ? 2 : 1;
    this.found = integrities[row[1] ?? 0];
    this.log.set(at(2), at(6));
    this.results.set(at(10), at(14));
    this.remember(this.backend.applied.index);
  }

  private remember(index: number): void {
    const slot = index & (rememberedEntries - 1);
    const at = lanes * slot;
    this.indexes[slot] = index;
    this.remembered[at] = this.log.high;
    this.remembered[at + 1] = this.log.low;
    this.remembered[at + 2] = this.results.high;
    this.remembered[at + 3] = this.results.low;
  }

  private write(): void {
    scratch[0] = this.inForce;
    scratch[1] = integrities.indexOf(this.found);
    scratch.writeInt32BE(this.log.high, 2);
    scratch.writeInt32BE(this.log.low, 6);
    scratch.writeInt32BE(this.results.high, 10);
    scratch.writeInt32BE(this.results.low, 14);
    this.backend.put('meta', key, scratch);
  }
}

/** The same for the same bytes, however they are cut into pieces. That differs from member to member. */
function checksumOf(body: Pieces): number {
  let sum = 0;
  // For bytes without memory, zlib answers with 0 and not with the sum so far.
  for (const piece of listed(body)) if (piece.length > 0) sum = crc32(piece, sum);
  return sum;
}

function newerFormat(found: number): BackendError {
  return new BackendError(
    'newer-format',
    `The state is stored in format ${found}, but this version reads formats up to ${newestCommandFormat}. ` +
      'Start the version that wrote them, or a newer one.',
  );
}
