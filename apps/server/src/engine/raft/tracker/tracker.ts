import { assert } from '../../platform/assert.js';
import { type Configuration } from '../confchange/configuration.js';
import { type RaftConfig } from '../config.js';
import { type MemberId } from '../message.js';
import { quorumIndex, quorumVote } from '../quorum/joint.js';
import { type MemberProgress } from '../status.js';
import { Inflights } from './inflights.js';
import { Progress } from './progress.js';

/** The leader's view of all members. It answers the questions about quorums. */
export class Tracker {
  readonly self: Progress;
  /** The progress of every member except the leader. */
  others: readonly Progress[] = [];
  private readonly progress = new Map<MemberId, Progress>();
  private readonly matchOf = (member: MemberId): number => this.expect(member).match;
  private readonly readOf = (member: MemberId): number => this.expect(member).readAcknowledged;
  private readonly activeOf = (member: MemberId): boolean => this.expect(member).recentActive;

  /** The leader's own log ends at `lastIndex`. Of the other members nothing is known yet. */
  constructor(
    private readonly config: RaftConfig,
    private configuration: Configuration,
    lastIndex: number,
  ) {
    this.follow(lastIndex, false);
    this.self = this.expect(config.id);
    this.self.recentActive = true;
    this.self.becomeReplicate();
    this.listOthers();
  }

  /**
   * Another configuration is in force. Members that stay keep their progress. New members begin without any,
   * and count as heard from: otherwise the leader would take the time until they start for the loss of its
   * quorum. A leader that was removed keeps its own progress, but does not count itself.
   */
  reconfigure(configuration: Configuration, lastIndex: number): void {
    this.configuration = configuration;
    for (const member of this.progress.keys()) {
      if (!configuration.isMember(member)) this.progress.delete(member);
    }
    this.follow(lastIndex, true);
    this.listOthers();
  }

  get(member: MemberId): Progress | undefined {
    return this.progress.get(member);
  }

  /** The highest index that is durable on a quorum, whatever its term. */
  quorumMatch(): number {
    return quorumIndex(this.configuration.electorate, this.matchOf);
  }

  /** The highest read round that a quorum has confirmed, the leader included. */
  quorumRead(): number {
    return quorumIndex(this.configuration.electorate, this.readOf);
  }

  /** True when the leader and this member are a quorum. No other member can then have been elected. */
  isQuorumWith(member: MemberId): boolean {
    const voteOf = (voter: MemberId): true | undefined =>
      voter === member || voter === this.config.id ? true : undefined;
    return quorumVote(this.configuration.electorate, voteOf) === 'won';
  }

  /** True when a quorum was heard from since the last call. */
  takeQuorumActive(): boolean {
    const result = quorumVote(this.configuration.electorate, this.activeOf);
    for (const progress of this.others) {
      progress.previouslyActive = progress.recentActive;
      progress.recentActive = false;
    }
    return result === 'won';
  }

  status(): readonly MemberProgress[] {
    return [...this.progress.values()].map((progress) => ({
      member: progress.member,
      isLearner: progress.isLearner,
      state: progress.state,
      match: progress.match,
      next: progress.next,
      recentActive: progress.recentActive,
      previouslyActive: progress.previouslyActive,
      paused: progress.isPaused(),
      inflightMessages: progress.inflights.count,
      inflightBytes: progress.inflights.bytes,
    }));
  }

  private follow(lastIndex: number, isHeard: boolean): void {
    const { maxInflightMessages, maxInflightBytes } = this.config;
    for (const member of this.configuration.members) {
      const isLearner = this.configuration.confState.learners.includes(member);
      const known = this.progress.get(member);
      if (known !== undefined) known.isLearner = isLearner;
      else {
        const inflights = new Inflights(maxInflightMessages, maxInflightBytes);
        const progress = new Progress(member, isLearner, lastIndex + 1, inflights);
        progress.recentActive = isHeard;
        this.progress.set(member, progress);
      }
    }
  }

  private listOthers(): void {
    this.others = [...this.progress.values()].filter((progress) => progress !== this.self);
  }

  private expect(member: MemberId): Progress {
    const progress = this.progress.get(member);
    assert(progress !== undefined, 'every member of the configuration has a progress');
    return progress;
  }
}
