import { etcdserverpb as pb, ProtocolError } from '@conclave/protocol';
import { describe, expect, it } from 'vitest';
import { MemoryBackend } from '../../backend/memory-backend.js';
import { Lessor } from '../../lease/lessor.js';
import { LeaseListings } from './lease-listings.js';

const names = (count: number): string[] => Array.from({ length: count }, (_, at) => `k${10_000 + at}`);

/** A member whose lease 1 has keys. A test acts between the slices. */
class ListingMember {
  readonly lessor = Lessor.recover(new MemoryBackend());
  readonly deferred: (() => void)[] = [];
  readonly listings = new LeaseListings(this.lessor, this, { defer: (next) => this.deferred.push(next) });
  readonly answers: unknown[] = [];
  refusal: ProtocolError | undefined;

  constructor(keys: number) {
    this.lessor.grant(1n, 60, 1);
    for (const key of names(keys)) this.lessor.attach(1n, key);
  }

  askForKeys(): void {
    this.listings.keys(1n, (listing) => {
      if (listing instanceof ProtocolError) this.answers.push(listing.reason);
      else this.answers.push(pb.LeaseTimeToLiveResponse.decode(listing).keys.map(String));
    });
  }

  /** Returns the number of slices. */
  finish(inPause: (slices: number) => void = () => undefined): number {
    for (let slices = 1; ; slices++) {
      expect(this.deferred).toHaveLength(1);
      this.deferred.pop()!();
      if (this.deferred.length === 0) return slices;
      inPause(slices);
    }
  }
}

describe('the keys of a lease', () => {
  it('are listed at once when they are few', () => {
    const member = new ListingMember(999);
    member.askForKeys();
    expect(member.answers).toEqual([names(999)]);
  });

  it('are listed in slices, for one caller after the other', () => {
    const member = new ListingMember(2_000);
    member.askForKeys();
    member.askForKeys();
    expect(member.finish()).toBe(6);
    expect(member.answers).toEqual([names(2_000), names(2_000)]);
  });

  it.each<[string, (lessor: Lessor, slices: number) => unknown]>([
    ['attached', (lessor, slices) => lessor.attach(1n, `a${slices}`)],
    ['detached', (lessor, slices) => lessor.detach(1n, `k${10_000 + slices}`)],
    ['revoked', (lessor) => [...lessor.revoke(1n)]],
    ['revoked, and the id is granted again', (lessor) => [...lessor.revoke(1n), lessor.grant(1n, 60, 2)]],
  ])('are those at the end of the listing, although keys are %s in each pause', (_name, change) => {
    const member = new ListingMember(2_500);
    member.askForKeys();
    member.finish((slices) => change(member.lessor, slices));
    expect(member.answers).toEqual([member.lessor.keysOf(1n)]);
  });

  it('are not read from a member that has stopped', () => {
    const member = new ListingMember(2_500);
    member.askForKeys();
    member.askForKeys();
    member.finish(() => (member.refusal = ProtocolError.of('Stopped')));
    expect(member.answers).toEqual(['Stopped', 'Stopped']);
  });
});

describe('the list of leases', () => {
  const many = (): ListingMember => {
    const member = new ListingMember(0);
    member.lessor.promote(0, 0);
    for (let id = 5_000n; id > 1n; id--) member.lessor.grant(id, id % 2n === 0n ? 30 : 60, 1);
    member.lessor.expired(0, 1);
    return member;
  };

  it('has the order of their ends and ids at one moment', () => {
    const member = many();
    member.listings.leases((listing) => {
      member.answers.push(...pb.LeaseLeasesResponse.decode(listing as Uint8Array).leases.map(({ ID }) => ID));
    });
    expect(member.finish((slices) => member.lessor.renew(BigInt(slices), 1_000))).toBeGreaterThan(5);
    const from = (first: number): bigint[] =>
      Array.from({ length: 2_500 }, (_, at) => BigInt(first + 2 * at));
    expect(member.answers).toEqual([...from(2), ...from(1)]);
  });

  it('is refused when 10,000 callers wait', () => {
    const { listings, answers } = many();
    for (let caller = 0; caller <= 10_000; caller++) listings.leases((listing) => answers.push(listing));
    expect(answers).toMatchObject([{ reason: 'RequestTooManyRequests' }]);
  });
});
