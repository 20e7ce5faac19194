import { type MemberComponents } from '../member-components.js';
import { votersOf } from './membership.js';

/** An ordinary election is over within this many election timeouts. */
const quietTimeouts = 3;
const repeatMs = 60_000;

/** Logs the voters that never started, while this member has no leader. */
export class UnstartedVoterWarning {
  /** Undefined while a leader is known. */
  private dueAt: number | undefined;

  constructor(
    private readonly parts: MemberComponents,
    private readonly options: { readonly name: string; readonly electionMs: number },
  ) {}

  tick(): void {
    const { replica, clock } = this.parts;
    if (replica.leader !== 0n) {
      this.dueAt = undefined;
      return;
    }
    const now = clock.now();
    this.dueAt ??= now + quietTimeouts * this.options.electionMs;
    if (now < this.dueAt) return;
    this.dueAt = now + repeatMs;
    this.warn();
  }

  private warn(): void {
    const { identity, logger } = this.parts;
    const others = votersOf(this.parts).filter(({ ID }) => ID !== identity.memberId);
    const unstarted = others.filter(({ name }) => name === '');
    // Other voters that have run may have a quorum, and a recovery would then split the cluster.
    const alternative =
      unstarted.length === others.length
        ? `if it cannot run, restart this member once with --recover-member=${this.options.name}`
        : 'or bring back the other voters, and then remove it with `conclave member remove`';
    for (const { ID, peerURLs } of unstarted) {
      logger.warn(
        `no quorum: voter ${ID.toString(16)} (${peerURLs.join(', ')}) was added but never started; ` +
          `start it with --initial-cluster-state=existing; ${alternative}; ` +
          'see "Recover from quorum loss" in the manual',
      );
    }
  }
}
