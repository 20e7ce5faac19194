import { type MemberComponents } from '../member-components.js';
import { isSameUrls } from './peer-urls.js';

const checkEveryMs = 3_000;
const responseTimeoutMs = 2_000;

/**
 * Logs that the cluster calls this member at other peer URLs than those in its settings. A difference must be seen
 * twice in a row, because a member that was moved correctly learns its new URLs only when it catches up.
 */
export class PeerUrlWarning {
  private dueAt = 0;
  /** The URLs that another member has reported for this one, while this one has no leader. */
  private reported: readonly string[] | undefined;
  /** The registered URLs at the last check, if they differed. */
  private differing: { readonly urls: string; isLogged: boolean } | undefined;

  constructor(
    private readonly parts: MemberComponents,
    private readonly options: { readonly peerUrls: readonly string[] },
  ) {}

  tick(): void {
    const { clock } = this.parts;
    const now = clock.now();
    if (now < this.dueAt) return;
    this.dueAt = now + checkEveryMs;
    const registered = this.registeredUrls();
    if (registered === undefined || isSameUrls(registered, this.options.peerUrls)) {
      this.differing = undefined;
      return;
    }
    const urls = registered.join(',');
    if (this.differing?.urls !== urls) {
      this.differing = { urls, isLogged: false };
    } else if (!this.differing.isLogged) {
      this.differing.isLogged = true;
      this.warn(urls);
    }
  }

  /** A member that no leader can reach never learns of an update, so it requests the others' list for the next check. */
  private registeredUrls(): readonly string[] | undefined {
    const { machine, identity, replica, peers } = this.parts;
    if (replica.leader !== 0n) this.reported = undefined;
    else void peers.requestOwnUrls?.(responseTimeoutMs).then((urls) => (this.reported = urls));
    return this.reported ?? machine.cluster.member(identity.memberId)?.peerURLs;
  }

  private warn(registered: string): void {
    const { identity, logger } = this.parts;
    const configured = this.options.peerUrls.join(',');
    logger.warn(
      `this member is registered at ${registered}, where other members call it, but its ` +
        `--initial-advertise-peer-urls is ${configured}. If it has moved there, run \`conclave member update ` +
        `${identity.memberId.toString(16)} --peer-urls=${configured}\`; otherwise correct the setting. The update ` +
        'needs a quorum; without one, follow "Move members to new addresses" in the manual.',
    );
  }
}
