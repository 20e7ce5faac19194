import { type BackendReader } from '../backend/backend.js';
import { type Clock } from '../platform/clock.js';
import { type MemberId } from '../raft/message.js';
import { type PeerTransport, type RowDigest } from '../replica/peer-transport.js';
import { type Replica } from '../replica/replica.js';
import { digestRows, isSameDigest } from './row-digest.js';

/** `disputed`: every voter that responded differs from this member, but they are no majority with one digest. */
export type Verdict = 'agreed' | 'outvoted' | 'disputed' | 'unknown';

export interface ComparisonDependencies {
  readonly backend: BackendReader;
  readonly replica: Replica;
  readonly transport: PeerTransport;
  readonly clock: Clock;
  /** Proposes this member's name and URLs again. */
  readonly publish: (done: () => void) => void;
}

const retainedDigests = 16;
const waitMs = 2_000;
const pollMs = 50;
const retryMs = 5_000;

/**
 * Compares the rows without a checksum between members. Each member computes their digest after every
 * `MemberAttributes` entry: every start proposes one, repeating it changes nothing, and all releases apply it.
 */
export class RowComparison {
  verdict: Verdict = 'unknown';
  digests: readonly RowDigest[] = [];
  private dueAt = Number.POSITIVE_INFINITY;
  private computing: (() => void)[] | undefined;
  /** The index of the digest behind `verdict`. */
  private decidedAt = 0;

  constructor(private readonly parts: ComparisonDependencies) {}

  /** True if a majority has the same rows, or there is no other voter to compare with. */
  get hasPassed(): boolean {
    return this.verdict === 'agreed' || this.otherVoters.length === 0;
  }

  /** Returns the steps that must run before the entry after `index` is applied. */
  marked(index: number): Iterator<void> | undefined {
    if (this.otherVoters.length === 0 && this.parts.replica.status.confState.learners.length === 0) {
      this.reset();
      return undefined;
    }
    this.computing = [];
    return this.compute(index);
  }

  tick(): void {
    if (this.parts.clock.now() >= this.dueAt) void this.poll();
  }

  /** Compares the current state. Without a quorum the last verdict stays. @param lagging is not waited for. */
  async refresh(lagging?: MemberId): Promise<void> {
    const { replica } = this.parts;
    if (this.otherVoters.length === 0) return this.reset();
    if (replica.leader === 0n) return;
    if (!this.quorumNeedsSnapshot) await this.mark();
    await this.poll(lagging);
  }

  /** Discards everything that is known about the state, including the results of pending requests. */
  reset(): void {
    this.verdict = 'unknown';
    this.digests = [];
    this.computing = undefined;
  }

  private get otherVoters(): MemberId[] {
    const { id, confState } = this.parts.replica.status;
    return confState.voters.filter((voter) => voter !== id);
  }

  /** True if no entry can commit before a snapshot has arrived. To wait for one would only delay that snapshot. */
  private get quorumNeedsSnapshot(): boolean {
    const { voters } = this.parts.replica.status.confState;
    return 2 * voters.filter((voter) => !this.awaitsSnapshot(voter)).length <= voters.length;
  }

  /** Only a leader knows this. */
  private awaitsSnapshot(voter: MemberId): boolean {
    return this.parts.replica.status.progress.some(
      ({ member, state }) => member === voter && state === 'snapshot',
    );
  }

  /** Proposes the entry that makes every member compute a digest, and waits for this member's. */
  private mark(): Promise<void> {
    const { clock, publish } = this.parts;
    return new Promise((resolve) => {
      const timer = clock.after(waitMs, resolve);
      const done = (): void => {
        timer.cancel();
        resolve();
      };
      publish(() => this.computing?.push(done) ?? done());
    });
  }

  private *compute(index: number): Generator<void, void> {
    const digest = yield* digestRows(this.parts.backend, index);
    this.digests = [...this.digests, digest].slice(-retainedDigests);
    this.dueAt = 0;
    for (const done of this.computing ?? []) done();
    this.computing = undefined;
  }

  private async poll(lagging?: MemberId): Promise<void> {
    this.dueAt = Number.POSITIVE_INFINITY;
    const own = this.digests.at(-1);
    if (own === undefined) return;
    const verdict = await this.collect(own, lagging);
    if (!this.digests.includes(own) || own.index < this.decidedAt || this.verdict === 'outvoted') return;
    this.verdict = verdict;
    this.decidedAt = own.index;
    if (verdict !== 'agreed') this.dueAt = Math.min(this.dueAt, this.parts.clock.now() + retryMs);
  }

  /** Resolves as soon as a majority has decided. */
  private collect(own: RowDigest, lagging: MemberId | undefined): Promise<Verdict> {
    const { id, confState } = this.parts.replica.status;
    const votes = confState.voters.includes(id) ? [own] : [];
    const support = (digest: RowDigest): number => votes.filter((vote) => isSameDigest(vote, digest)).length;
    const hasMajority = (digest: RowDigest): boolean => 2 * support(digest) > confState.voters.length;
    return new Promise((resolve) => {
      const requests = this.otherVoters.map(async (voter) => {
        const isBehind = voter === lagging || this.awaitsSnapshot(voter);
        const digest = await this.request(voter, own, isBehind ? 0 : waitMs);
        if (digest !== undefined) votes.push(digest);
        if (hasMajority(own)) resolve('agreed');
        else if (votes.some(hasMajority)) resolve('outvoted');
      });
      void Promise.all(requests).then(() => {
        const others = votes.filter((vote) => vote !== own);
        resolve(
          others.length > 0 && !others.some((vote) => isSameDigest(vote, own)) ? 'disputed' : 'unknown',
        );
      });
    });
  }

  private async request(voter: MemberId, own: RowDigest, patienceMs: number): Promise<RowDigest | undefined> {
    const { transport, clock } = this.parts;
    const deadline = clock.now() + patienceMs;
    for (let pauseMs = pollMs; this.digests.includes(own); pauseMs *= 2) {
      const peer = await transport.requestCondition(voter, waitMs).catch(() => undefined);
      if (peer?.data === undefined) break;
      const digest = peer.data.digests.find(({ index }) => index === own.index);
      if (digest !== undefined) return digest;
      if (peer.appliedIndex > own.index || clock.now() + pauseMs > deadline) break;
      await new Promise<void>((resolve) => clock.after(pauseMs, resolve));
    }
    return undefined;
  }
}
