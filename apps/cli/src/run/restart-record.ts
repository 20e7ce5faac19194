import { compare, type Comparison, type ConclaveClient, op } from '@conclave/client';
import { scopePrefix } from '@conclave/config-model';
import { createHash, randomUUID } from 'node:crypto';
import { distinctUntilChanged, map, type Observable } from 'rxjs';
import { type Expectation } from './start-signs.js';

/** `own`: this instance is the first to try, or its start is late. `other`: the same for another instance. */
export type RestartState = 'none' | 'own' | 'other' | 'confirmed' | 'failed';

/** Outlasts any restart. If the first instance vanishes without a replacement, another tries after this time. */
const ttl = '1h';

export interface RecordScope {
  readonly env: string;
  readonly app: string;
  readonly command: readonly string[];
}

/** What the instances of an app have found out by restarting for a release. It is one key in the app's scope. */
export class RestartRecord {
  private readonly claim = `trying ${randomUUID()}`;
  private readonly prefix: string;
  private readonly commandId: string;
  private readonly startedAt: number;

  /** @param expectation what this instance's next start must show. A claim passes it on to a replacement. */
  constructor(
    private readonly client: Pick<ConclaveClient, 'kv' | 'leases' | 'watch'>,
    scope: RecordScope,
    private readonly now: () => number,
    private readonly expectation: () => Expectation | undefined = () => undefined,
  ) {
    this.commandId = hashOf(JSON.stringify(scope.command));
    this.startedAt = now();
    this.prefix = `${scopePrefix({ kind: 'app', env: scope.env, app: scope.app })}restarts/`;
  }

  /** Emits the current state once the store has responded. Errors without the permission. */
  state$(release: string): Observable<RestartState> {
    const key = this.keyOf(release);
    return this.client.watch.state(key).pipe(
      map(({ entries }) => this.stateOf(entries.get(key)?.value)),
      distinctUntilChanged(),
    );
  }

  /** Makes this instance the first to try, unless another is. Only `state$` shows the result. */
  async tryFirst(release: string): Promise<void> {
    const key = this.keyOf(release);
    await this.put(key, this.claimText(), compare.missing(key));
  }

  /** Like `tryFirst`, but it replaces the claim of another instance. */
  async takeOver(release: string): Promise<void> {
    const key = this.keyOf(release);
    const entry = await this.client.kv.get(key);
    if (entry?.text === 'confirmed' || entry?.text === 'failed') return;
    await this.put(key, this.claimText(), compare.modRevision(key).equals(entry?.modRevision ?? 0n));
  }

  /**
   * Replaces a claim that is older than this instance, which may be the replacement of its owner. It would have started
   * with a direct release, but a rollout reaches it only after its start.
   */
  async takeOverEarlier(release: string): Promise<void> {
    const key = this.keyOf(release);
    const entry = await this.client.kv.get(key);
    if (entry === null || this.stateOf(entry.value) !== 'other') return;
    // The lease gives the claim's age without comparing two clocks. Its remaining time is rounded down.
    const { grantedSeconds, remainingSeconds } = await this.client.leases.timeToLive(entry.lease);
    const ageMs = 1_000 * Number(grantedSeconds - remainingSeconds - 1n);
    if (ageMs > this.now() - this.startedAt)
      await this.put(key, this.claimText(), compare.modRevision(key).equals(entry.modRevision));
  }

  /** Replaces a confirmation with this instance's claim, so that the remaining instances wait again. */
  async reopen(release: string): Promise<void> {
    const key = this.keyOf(release);
    await this.put(key, this.claimText(), compare.value(key).equals('confirmed'));
  }

  /** What the instance that has the claim waits for, if it runs the same command. */
  async claimedExpectation(release: string): Promise<Expectation | undefined> {
    const [, commandId, ...sidePorts] =
      (await this.client.kv.get(this.keyOf(release)))?.text.split('\n') ?? [];
    return commandId === this.commandId ? { sidePorts } : undefined;
  }

  /** A failure is final, so a later success does not replace it. */
  async report(release: string, state: 'confirmed' | 'failed'): Promise<void> {
    const key = this.keyOf(release);
    const entry = await this.client.kv.get(key);
    if (entry?.text === state || entry?.text === 'failed') return;
    if (!(await this.put(key, state, compare.modRevision(key).equals(entry?.modRevision ?? 0n))))
      await this.report(release, state);
  }

  /** Confirms a release for the instances that wait, because the one that tried it first may be gone. */
  async reportStart(release: string): Promise<void> {
    if ((await this.client.kv.get(this.keyOf(release))) !== null) await this.report(release, 'confirmed');
  }

  /** The claim, and with an expectation, further lines with the command's ID and each side port. */
  private claimText(): string {
    const expectation = this.expectation();
    return expectation ? [this.claim, this.commandId, ...expectation.sidePorts].join('\n') : this.claim;
  }

  private async put(key: string, value: string, condition: Comparison): Promise<boolean> {
    const { kv, leases } = this.client;
    const lease = await leases.grantOnce(ttl);
    const { succeeded } = await kv
      .txn()
      .if(condition)
      .do(op.put(key, value, { lease }))
      .commit();
    if (!succeeded) await leases.revoke(lease);
    return succeeded;
  }

  private stateOf(value: Uint8Array | undefined): RestartState {
    if (value === undefined) return 'none';
    const text = new TextDecoder().decode(value);
    if (text === 'confirmed' || text === 'failed') return text;
    return text.startsWith(this.claim) ? 'own' : 'other';
  }

  private keyOf(release: string): string {
    return this.prefix + hashOf(release);
  }
}

function hashOf(text: string): string {
  return createHash('sha256').update(text).digest('hex').slice(0, 32);
}
