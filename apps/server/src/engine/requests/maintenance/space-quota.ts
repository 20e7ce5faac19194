import {
  etcdserverpb,
  type KvOperation,
  ProtocolError,
  type PutOperation,
  type TxnOperation,
} from '@conclave/protocol';
import { CommandKind } from '../../apply/command.js';
import { ownMember } from '../../auth/caller.js';
import { type MemberComponents } from '../member-components.js';
import { QuotaWarning } from './quota-warning.js';

/**
 * The overhead that etcd adds to key and value when it estimates the cost of a put, and the cost of a lease.
 */
const putOverheadBytes = 256;
const leaseBytes = 64;
/** When an alarm could not be proposed, it is proposed again after this time. */
const retryMs = 1_000;

/**
 * Refuses requests that would make the store larger than its quota. The first refusal raises the NOSPACE
 * alarm through the log. From then on every member refuses such commands when they are applied, until there
 * is free space and the alarm is disarmed.
 */
export class SpaceQuota {
  private raising = false;
  private readonly warning: QuotaWarning;

  constructor(
    private readonly parts: MemberComponents,
    /** Returns true while this member's disk is full, and the others cannot continue without it. */
    private readonly isDiskFull: () => boolean,
  ) {
    this.warning = new QuotaWarning(parts.logger, parts.limits.quotaBackendBytes);
  }

  /** Runs on every member, including those that receive no client writes. */
  tick(now: number): void {
    const { backend, machine } = this.parts;
    this.warning.check(now, backend.spaceInUse, machine.cluster.isRaised(etcdserverpb.AlarmType.NOSPACE));
  }

  /** @throws ProtocolError NoSpace */
  admitPut(keyAndValueBytes: number): void {
    this.admit(putOverheadBytes + keyAndValueBytes);
  }

  /** @throws ProtocolError NoSpace */
  admitTxn(request: TxnOperation): void {
    this.admit(txnCost(request));
  }

  /** @throws ProtocolError NoSpace */
  admitLease(): void {
    this.admit(leaseBytes);
  }

  private raiseAlarm(): void {
    if (this.raising || this.parts.machine.cluster.isRaised(etcdserverpb.AlarmType.NOSPACE)) return;
    this.raising = true;
    const request = etcdserverpb.AlarmRequest.encode({
      action: etcdserverpb.AlarmRequest_AlarmAction.ACTIVATE,
      memberID: this.parts.identity.memberId,
      alarm: etcdserverpb.AlarmType.NOSPACE,
    }).finish();
    this.parts.replica.propose(ownMember, CommandKind.Alarm, request, (error) => {
      this.raising = false;
      if (error !== undefined && error.reason !== 'Stopped') {
        this.parts.clock.after(retryMs, () => this.raiseAlarmIfFull());
      }
    });
  }

  /**
   * Raises the alarm if the disk is full. The log reports a full disk only once, so its alarm
   * must not be lost with a dropped proposal. But if there is space by now, an alarm would stop all writes
   * for nothing. The other causes, refused writes and snapshots that do not fit, report again by themselves.
   */
  raiseAlarmIfFull(): void {
    if (this.isDiskFull()) this.raiseAlarm();
  }

  private admit(costBytes: number): void {
    if (costBytes === 0) return;
    const { cluster } = this.parts.machine;
    if (cluster.isRaised(etcdserverpb.AlarmType.NOSPACE)) {
      // A request that the CORRUPT alarm refuses must get that error, when it is applied.
      if (cluster.isRaised(etcdserverpb.AlarmType.CORRUPT)) return;
      throw ProtocolError.of('NoSpace');
    }
    const { quotaBackendBytes } = this.parts.limits;
    if (quotaBackendBytes <= 0) return;
    if (this.parts.backend.spaceInUse + costBytes <= quotaBackendBytes) return;
    this.raiseAlarm();
    throw ProtocolError.of('NoSpace');
  }
}

function putCost(request: PutOperation): number {
  return putOverheadBytes + request.key.length + request.valueLength;
}

function txnCost(request: TxnOperation): number {
  return Math.max(branchCost(request.success), branchCost(request.failure));
}

function branchCost(ops: readonly KvOperation[]): number {
  let cost = 0;
  for (const { kind, request } of ops) {
    if (kind === 'put') cost += putCost(request);
    if (kind === 'txn') cost += txnCost(request);
  }
  return cost;
}
