/** One slow response must neither abort a rollout nor fail a release. */
export const failuresMax = 3;
/** Failures that begin later than this after the first pass are not attributed to the release. */
const attributionMs = 60_000;

/** What the health checks say about one change. It receives only rounds that began after the change's handlers ended. */
export class HealthVerdict {
  /** `inconclusive`: the checks fail, and did so before the change. */
  state: 'due' | 'passed' | 'failed' | 'inconclusive' = 'due';
  reason: string | undefined;
  private failures = 0;
  private passedAt: number | undefined;

  /** @param isSuspect true when a failure would count against the change. */
  constructor(private isSuspect: boolean) {}

  /** True while the checks fail, and that counts against the change. */
  get isFailing(): boolean {
    return this.failures > 0;
  }

  /** @param reason undefined when the round has passed. */
  record(reason: string | undefined, now: number): void {
    if (reason === undefined) {
      this.state = 'passed';
      this.failures = 0;
      this.passedAt ??= now;
    } else if (this.isFailing || (this.isSuspect && now - (this.passedAt ?? now) <= attributionMs)) {
      this.failures += 1;
      this.state = this.failures < failuresMax ? 'due' : 'failed';
      this.reason = reason;
    } else if (this.state === 'due') this.state = 'inconclusive';
  }

  /** A change that has passed is not blamed for what follows a later one. */
  supersede(): void {
    if (this.state === 'passed') this.isSuspect = false;
  }
}
