import { type Probed, type SignsOfLife } from './signs-of-life.js';

/** Proves that instances have outlived a bake. It runs next to the decisions, so that a failure is still noticed. */
export class LivenessProbe {
  private attempt: { readonly result: Promise<boolean>; isSettled: boolean } | undefined;

  constructor(
    private readonly signs: SignsOfLife,
    private readonly signal: AbortSignal,
  ) {}

  /** True while an attempt runs, and after it has succeeded. */
  get hasBegun(): boolean {
    return this.attempt !== undefined;
  }

  begin(env: string, instances: readonly Probed[]): void {
    const attempt = { result: this.signs.confirm(env, instances, this.signal), isSettled: false };
    this.attempt = attempt;
    void Promise.allSettled([attempt.result]).then(() => (attempt.isSettled = true));
  }

  reset(): void {
    this.attempt = undefined;
  }

  /** Call it before you read the reports, which are part of the proof. @throws the error of a failed attempt (rejects). */
  async isConfirmed(): Promise<boolean> {
    const { attempt } = this;
    if (attempt?.isSettled !== true) return false;
    this.attempt = undefined;
    const isConfirmed = await attempt.result;
    if (isConfirmed) this.attempt = attempt;
    return isConfirmed;
  }
}
