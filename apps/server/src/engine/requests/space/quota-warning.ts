import { type Logger } from '../../platform/logger.js';

const warningFraction = 0.8;
const repeatMs = 10 * 60_000;

/** Logs that the store is nearly full or full, at once and then every ten minutes. */
export class QuotaWarning {
  private nextWarningAt = -Infinity;
  private nextErrorAt = -Infinity;

  /** @param quotaBytes 0 when there is no quota. */
  constructor(
    private readonly logger: Logger,
    private readonly quotaBytes: number,
    private readonly hasRetention: boolean,
  ) {}

  check(now: number, usedBytes: number, isAlarmRaised: boolean): void {
    const { logger, quotaBytes } = this;
    if (isAlarmRaised) {
      if (now < this.nextErrorAt) return;
      this.nextErrorAt = now + repeatMs;
      const remedy = 'if a disk is full, free space on it; then run `conclave alarm recover`';
      return logger.error(`the NOSPACE alarm is active and writes are rejected; ${remedy}`, {
        usedBytes,
        quotaBytes,
      });
    }
    this.nextErrorAt = -Infinity;
    if (quotaBytes <= 0 || usedBytes < warningFraction * quotaBytes || now < this.nextWarningAt) return;
    this.nextWarningAt = now + repeatMs;
    const prevention = this.hasRetention ? 'delete keys' : 'set --auto-compaction-retention';
    logger.warn(
      `the store uses ${Math.floor((100 * usedBytes) / quotaBytes)}% of its quota and rejects writes at 100%; ` +
        `run \`conclave alarm recover\` to discard old revisions, and ${prevention} or raise --quota-backend-bytes`,
      { usedBytes, quotaBytes },
    );
  }
}
