import { appLimitMessage, GrpcStatus, ProtocolError } from '@conclave/protocol';
import { type MemberComponents } from '../member-components.js';
import { type Reply } from '../method.js';
import { type AppAccount } from './app-accounts.js';
import { type GrantedPrefix, nameOf } from './key-owners.js';
import { heavyFrom, rowOverheadBytes, spaceLimits } from './space-limits.js';
import { type StoreUsage } from './store-usage.js';
import { costOf, freesSpace, isStatusWrite, putKeysOf, type Write } from './write-kinds.js';

// Fractions of the quota.
const allowance = 0.002;
const pendingMax = 0.02;
/** An app may take this fraction of the free reserve, so that some is left after any number of floods. */
const reservePerApp = 0.25;
const allowanceBytesMin = 32 << 10;
/** Larger rows can take twice their size in the file, which is known only after the flush. */
const smallWriteBytes = 1_024;
const warnEveryMs = 10 * 60_000;
const deleteSeparately =
  'deleted keys take space until a compaction, and the rest is reserved for rollbacks, so delete without a put, or wait for a compaction';

/** Decides whether an app token may write. It never raises the alarm, because that would stop every app. */
export class AppAdmission {
  private readonly quotaBytes: number;
  private pendingBytes = 0;
  private isFlushing = false;

  constructor(
    private readonly parts: MemberComponents,
    private readonly usage: StoreUsage,
  ) {
    this.quotaBytes = parts.limits.quotaBackendBytes;
  }

  /**
   * @returns the reply for the proposal. The write counts as pending until it is called.
   * @throws ProtocolError the app's limit, or RequestTooManyRequests while the outcome depends on earlier writes.
   */
  admit(account: AppAccount, write: Write, cost: number, reply: Reply): Reply {
    const used = this.parts.backend.spaceInUse;
    const unreserved = spaceLimits.heavyApps * this.quotaBytes - used;
    const isHeavy = this.usage.isHeavy(account);
    const prefix = isHeavy || cost <= unreserved ? undefined : this.heavyPrefixOf(write, cost);
    const mayUseReserve = !isHeavy && prefix === undefined;
    const room = (mayUseReserve ? Math.max(unreserved, this.reserveFor(account)) : unreserved) - cost;
    if (room < 0) this.admitExempt(account, write, cost, prefix);
    else if (this.mustWait(account, cost, room)) throw ProtocolError.of('RequestTooManyRequests');
    // A lease has no revision and no owner, so it is counted here, and only until the next compaction.
    if (write === 'lease') {
      this.usage.add(account, cost);
      this.usage.lightReserve.spend(cost);
    }
    this.pendingBytes += cost;
    account.pendingBytes += cost;
    return (error, response) => {
      this.pendingBytes -= cost;
      account.pendingBytes -= cost;
      reply(error, response);
    };
  }

  /** What a light app may still write. Only its own deletions count against it. */
  private reserveFor({ reserveBytes }: AppAccount): number {
    const freeBytes = spaceLimits.lightApps * this.quotaBytes - this.usage.lightReserve.usedBytes;
    return reservePerApp * freeBytes - reserveBytes;
  }

  /**
   * Keeps a flood limited when its writer is no longer known. Small writes to a shared prefix are exempt, because
   * they include the other apps' locks.
   */
  private heavyPrefixOf(write: Write, cost: number): GrantedPrefix | undefined {
    for (const key of putKeysOf(write)) {
      const prefix = this.usage.owners.prefixOf(key);
      if (prefix === undefined || (prefix.isShared && cost <= smallWriteBytes)) continue;
      if (this.usage.isHeavy(prefix)) return prefix;
    }
    return undefined;
  }

  /**
   * The size of the store omits pending writes, here and on the other members, and is outdated while this member
   * lags. So a burst is slowed until its effect is known. An app with little pending does not wait for other apps.
   */
  private mustWait(account: AppAccount, cost: number, room: number): boolean {
    const { backend, machine } = this.parts;
    const window = pendingMax * this.quotaBytes;
    const isBurst = account.pendingBytes + cost > window / 16;
    if (isBurst && this.pendingBytes > window) return true;
    const expected = (isBurst ? this.pendingBytes : account.pendingBytes) * machine.cluster.size;
    if (expected > room) return true;
    if (cost <= smallWriteBytes || !(isBurst || account.bytes > window)) return false;
    const unflushed = backend.spaceInUse - backend.stats.usedBytes;
    const tolerated = Math.max(room, window / 4);
    if (4 * unflushed > tolerated) this.flush();
    return unflushed > tolerated;
  }

  private flush(): void {
    if (this.isFlushing) return;
    this.isFlushing = true;
    void this.parts.backend.flush().then(() => (this.isFlushing = false));
  }

  private admitExempt(account: AppAccount, write: Write, cost: number, prefix?: GrantedPrefix): void {
    if (freesSpace(write, this.parts.store)) {
      // Deleted keys stay until they are compacted, so a chain of such transactions could fill the disk.
      if (this.parts.backend.spaceInUse + this.pendingBytes + cost <= this.quotaBytes) return;
      throw this.reject(account, cost, prefix, deleteSeparately);
    }
    const { usedBytes } = this.usage.lightReserve;
    const fits = usedBytes + account.pendingBytes + cost <= spaceLimits.allowance * this.quotaBytes;
    const left = Math.max(allowanceBytesMin, allowance * this.quotaBytes) - account.allowanceBytes;
    if (!fits || cost > left || !isStatusWrite(write)) throw this.reject(account, cost, prefix);
    // More than the row's size would not be credited back by its compaction.
    account.allowanceBytes += costOf(write, rowOverheadBytes);
  }

  private reject(account: AppAccount, cost: number, prefix?: GrantedPrefix, advice?: string): ProtocolError {
    const { quotaBytes } = this;
    const usedBytes = this.parts.backend.spaceInUse;
    const { app, env } = account;
    const { bytes } = prefix ?? account;
    const subject = prefix === undefined ? `${app} in ${env}` : `the prefix ${nameOf(prefix)}`;
    const percent = (part: number): string => `${Math.round((100 * part) / quotaBytes)}%`;
    const cause = `the store is ${percent(usedBytes)} full, and ${subject} uses ${percent(bytes)} of the quota`;
    const action =
      bytes < heavyFrom * quotaBytes
        ? 'the remaining space is reserved, so an operator must free space or raise --quota-backend-bytes'
        : 'delete keys and wait for a compaction, write less, or raise --quota-backend-bytes';
    const remedy = `${advice ?? action}; see \`conclave config usage\``;
    const rejection = { at: this.parts.clock.now(), bytes: cost };
    // Any app that shares a flooded prefix can meet its limit, so the rejection marks only the prefix.
    if (prefix === undefined) account.rejection = rejection;
    else this.usage.prefixRejections.set(prefix.key, rejection);
    if (rejection.at - account.warnedAt >= warnEveryMs) {
      account.warnedAt = rejection.at;
      this.parts.logger.warn(`rejecting an app's writes: ${cause}; ${remedy}`, {
        app,
        env,
        bytes: account.bytes,
        usedBytes,
        quotaBytes,
      });
    }
    // SDKs treat an unknown ResourceExhausted as retryable.
    return ProtocolError.unnamed(
      GrpcStatus.FailedPrecondition,
      `${appLimitMessage}: ${cause}; nothing was written; ${remedy}`,
    );
  }
}
