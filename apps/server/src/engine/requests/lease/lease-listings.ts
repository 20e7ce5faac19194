import { Buffer } from 'node:buffer';
import { ProtocolError, WireWriter } from '@conclave/protocol';
import { type Slices } from '../../apply/effect.js';
import { type LeaseEnd } from '../../lease/lease.js';
import { type Lessor } from '../../lease/lessor.js';
import { MergeSort } from '../../mvcc/merge-sort.js';
import { type Clock } from '../../platform/clock.js';
import { type Replica } from '../../replica/replica.js';
import { asProtocolError } from '../decode.js';

const rowsPerSlice = 1_000;
/** A merge handles so many leases in the time of a slice. */
const mergedPerSlice = 20_000;
/** A listing of keys that changes have overtaken so often runs without a pause. */
const restartsMax = 2;
const waitingMax = 10_000;

/** Gets the encoded fields of a listing, or the reason why there is none. */
export type ListingDone = (listing: Uint8Array | ProtocolError) => void;

interface Listing {
  readonly slices: Slices<Uint8Array>;
  readonly done: ListingDone;
}

/**
 * Lists all leases, or the keys of one. A short list is answered at once. Long ones are made in slices, one after the
 * other, so only one of them takes memory.
 *
 * Invariant: a step is deferred exactly while `waiting` is not empty.
 */
export class LeaseListings {
  private readonly waiting: Listing[] = [];

  constructor(
    private readonly lessor: Lessor,
    private readonly member: Pick<Replica, 'refusal'>,
    private readonly clock: Pick<Clock, 'defer'>,
  ) {}

  /** `LeaseLeasesResponse.leases` as they were at one moment, ordered by their ends and then by id. */
  leases(done: ListingDone): void {
    this.begin({ slices: listLeases(this.lessor), done }, this.lessor.size);
  }

  /** `LeaseTimeToLiveResponse.keys` as they are when `done` is called. */
  keys(id: bigint, done: ListingDone): void {
    this.begin({ slices: listKeys(this.lessor, id), done }, this.lessor.keysOf(id, '', rowsPerSlice).length);
  }

  private begin(listing: Listing, rows: number): void {
    if (rows < rowsPerSlice) while (!advance(listing));
    else if (this.waiting.length >= waitingMax) listing.done(ProtocolError.of('RequestTooManyRequests'));
    else if (this.waiting.push(listing) === 1) this.clock.defer(() => this.step());
  }

  private step(): void {
    const refusal = this.member.refusal;
    if (refusal !== undefined) for (const { done } of this.waiting.splice(0)) done(refusal);
    else if (advance(this.waiting[0])) this.waiting.shift();
    if (this.waiting.length > 0) this.clock.defer(() => this.step());
  }
}

/** Makes one slice. Returns true when the listing is answered. */
function advance({ slices, done }: Listing): boolean {
  let step: IteratorResult<void, Uint8Array | ProtocolError>;
  try {
    step = slices.next();
  } catch (error) {
    step = { done: true, value: asProtocolError(error) };
  }
  if (step.done === true) done(step.value);
  return step.done === true;
}

function* listLeases(lessor: Lessor): Slices<Uint8Array> {
  const sort = new MergeSort(byEnd);
  let rows = 0;
  for (const lease of lessor.leases()) {
    sort.push(lease);
    if (++rows % rowsPerSlice === 0) yield;
  }
  for (; !sort.isSorted; yield) sort.step(mergedPerSlice);
  const writer = new WireWriter();
  for (const { id } of sort.result) {
    writer.message(2, new WireWriter(16).bigint(1, id).take());
    if (++rows % rowsPerSlice === 0) yield;
  }
  return writer.take();
}

function byEnd(left: LeaseEnd, right: LeaseEnd): number {
  const isFirst =
    left.expiresAtMs === right.expiresAtMs ? left.id < right.id : left.expiresAtMs < right.expiresAtMs;
  return isFirst ? -1 : 1;
}

/** The store keeps no history of attachments, so the listing begins again when they change. */
function* listKeys(lessor: Lessor, id: bigint, restarts = 0): Slices<Uint8Array> {
  const version = lessor.keysVersion(id);
  const writer = new WireWriter();
  for (let from = ''; version !== undefined;) {
    const keys = lessor.keysOf(id, from, rowsPerSlice);
    for (const key of keys) writer.message(5, Buffer.from(key, 'latin1'));
    if (keys.length < rowsPerSlice) break;
    from = `${keys[rowsPerSlice - 1]}\0`;
    if (restarts < restartsMax) yield;
    if (lessor.keysVersion(id) !== version) return yield* listKeys(lessor, id, restarts + 1);
  }
  return writer.take();
}
