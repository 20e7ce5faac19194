import { etcdserverpb, type ProtocolError } from '@conclave/protocol';
import { CommandKind } from '../../apply/command.js';
import { ownMember } from '../../auth/caller.js';
import { type MemberComponents } from '../member-components.js';
import { AlarmMarker } from './alarm-marker.js';

const { NOSPACE } = etcdserverpb.AlarmType;
const { ACTIVATE, DEACTIVATE } = etcdserverpb.AlarmRequest_AlarmAction;

const retryMs = 1_000;
/** The store must stay below this fraction of the quota for this long, so that the alarm does not flap. */
const clearBelow = 0.95;
const clearAfterMs = 5_000;
/** A proposal that has timed out can still be committed. */
const lateCommitMs = 30_000;

/** Raises the NOSPACE alarm, and clears it when there is room. It never clears an operator's or another member's. */
export class SpaceAlarm {
  private readonly marker: AlarmMarker;
  private isProposing = false;
  private isConfirming = false;
  private wasRaised = false;
  private fullAt: number;
  private uncertainUntil = -Infinity;

  constructor(
    private readonly parts: MemberComponents,
    markerFile: string | undefined,
  ) {
    this.marker = new AlarmMarker(parts.disk, markerFile, parts.logger);
    this.fullAt = parts.clock.now();
  }

  get isRaised(): boolean {
    return this.parts.machine.cluster.isRaised(NOSPACE);
  }

  raise(): void {
    if (this.isProposing || this.isRaised) return;
    const { clock } = this.parts;
    this.marker.set(true);
    this.fullAt = clock.now();
    this.propose(ACTIVATE, (error) => {
      if (error === undefined || error.reason === 'Stopped') return;
      this.uncertainUntil = clock.now() + lateCommitMs;
      clock.after(retryMs, () => this.raiseIfDiskFull());
    });
  }

  /**
   * The log reports a full disk only once, so its alarm must not be lost with a dropped proposal. But if there is
   * space by now, an alarm would stop all writes for nothing.
   */
  raiseIfDiskFull(): void {
    if (this.parts.service.needsSpaceAlarm) this.raise();
  }

  tick(now: number): void {
    // Another member's alarm may have hidden that this disk is full, too.
    if (this.wasRaised && !this.isRaised) this.raiseIfDiskFull();
    this.wasRaised = this.isRaised;
    if (!this.marker.isSet || this.isProposing) return;
    if (!this.namesThisMember) return this.unmarkIfCleared();
    this.uncertainUntil = -Infinity;
    if (!this.hasRoom) this.fullAt = now;
    else if (now - this.fullAt >= clearAfterMs) this.clear(now);
  }

  /** Resolves when the marker file is no longer in use. */
  idle(): Promise<void> {
    return this.marker.idle();
  }

  private get namesThisMember(): boolean {
    const { machine, identity } = this.parts;
    return machine.cluster.alarms.some(
      ({ alarm, memberId }) => alarm === NOSPACE && memberId === identity.memberId,
    );
  }

  private get hasRoom(): boolean {
    const { backend, replica, limits } = this.parts;
    const quota = limits.quotaBackendBytes;
    return (quota <= 0 || backend.spaceInUse <= clearBelow * quota) && !replica.progress.isDiskFull;
  }

  private clear(now: number): void {
    this.fullAt = now;
    this.propose(DEACTIVATE, (error) => {
      if (error !== undefined) return;
      this.marker.set(false);
      this.parts.logger.info('cleared the NOSPACE alarm: the quota and the disk have room again');
    });
  }

  /** After a restart the alarm may still be in the log, so only an up-to-date member can conclude that it is gone. */
  private unmarkIfCleared(): void {
    const { replica, clock } = this.parts;
    const isSettled = (): boolean => !this.isProposing && clock.now() >= this.uncertainUntil;
    if (this.isConfirming || !isSettled()) return;
    this.isConfirming = true;
    replica.linearizable((error) => {
      this.isConfirming = false;
      if (error === undefined && isSettled() && !this.namesThisMember) this.marker.set(false);
    });
  }

  private propose(
    action: etcdserverpb.AlarmRequest_AlarmAction,
    done: (error: ProtocolError | undefined) => void,
  ): void {
    const { replica, identity } = this.parts;
    const request = etcdserverpb.AlarmRequest.encode({
      action,
      memberID: identity.memberId,
      alarm: NOSPACE,
    }).finish();
    this.isProposing = true;
    replica.propose(ownMember, CommandKind.Alarm, request, (error) => {
      this.isProposing = false;
      done(error);
    });
  }
}
