import { ChurnMap } from '../../base/churn-map.js';
import { encodedTxn, type UnsentTxn } from '../../base/exit/encoded-txn.js';
import { type ExitObstacle } from '../../base/exit/process-exit.js';
import { type Host, type OnExit } from '../../base/host.js';

/** Whether an exit releases a hold: never, unless a thread or child process could continue its work, or always. */
export type ReleaseOnExit = boolean | 'always';

interface ExitClaim {
  readonly key: string;
  deletion(): UnsentTxn;
}

interface ExitHandle {
  abandon(): void;
}

interface Entry {
  readonly releaseOnExit: ReleaseOnExit;
  /** Set from the grant to the release, while the keys may protect work. */
  handle?: ExitHandle;
}

/** How many keys a warning names. */
const namedKeysMax = 3;

/**
 * The claims of a client whose keys are deleted when its process exits. A claim that waits or is being released
 * protects no work, and would only block its queue, so `releaseOnExit` applies only to the time in between.
 *
 * Invariant: it listens for the exit exactly while it has a claim.
 */
export class ExitClaims {
  private readonly claims = new ChurnMap<ExitClaim, Entry>();
  private stopListening: (() => void) | undefined;

  constructor(
    private readonly host: Pick<Host, 'warn'>,
    private readonly onExit?: OnExit,
  ) {}

  /** Call it before the claim's first request. */
  add(claim: ExitClaim, releaseOnExit: ReleaseOnExit): void {
    this.claims.set(claim, { releaseOnExit });
    this.stopListening ??= this.onExit?.((obstacle) => this.exit(obstacle));
  }

  /** Has no effect on a claim that was not added, such as a resumed leadership. */
  granted(claim: ExitClaim, handle: ExitHandle): void {
    const entry = this.claims.get(claim);
    if (entry?.releaseOnExit === false) this.delete(claim);
    else if (entry !== undefined) entry.handle = handle;
  }

  /** Call it when the client begins to delete the keys. */
  released(claim: ExitClaim): void {
    this.add(claim, 'always');
  }

  delete(claim: ExitClaim): void {
    this.claims.delete(claim);
    if (this.claims.size > 0) return;
    this.stopListening?.();
    this.stopListening = undefined;
  }

  /**
   * Marks the handles as lost, and returns one encoded transaction per claim. Each can be sent late or repeatedly.
   * The client must do no asynchronous work afterwards.
   */
  exit(findObstacle: ExitObstacle): readonly Uint8Array[] {
    const conditional = [...this.claims.keys()].filter((claim) => {
      const entry = this.claims.get(claim);
      return entry?.handle !== undefined && entry.releaseOnExit === true;
    });
    const obstacle = conditional.length === 0 ? undefined : findObstacle();
    const kept = new Set(obstacle === undefined ? [] : conditional);
    const deletable = (): ExitClaim[] => [...this.claims.keys()].filter((claim) => !kept.has(claim));
    for (const claim of deletable()) this.claims.get(claim)?.handle?.abandon();
    if (obstacle !== undefined) this.warnOfKept(conditional, obstacle);
    // An abort listener can have released further holds.
    return deletable().map((claim) => encodedTxn(claim.deletion()));
  }

  private warnOfKept(claims: readonly ExitClaim[], obstacle: string): void {
    const named = claims.slice(0, namedKeysMax).map(({ key }) => key);
    const more = claims.length > named.length ? ` and ${claims.length - named.length} more` : '';
    this.host.warn({
      code: 'exit-release-skipped',
      message:
        `the process exits without releasing ${named.join(', ')}${more}, because ${obstacle}; the next holder waits for the TTL. ` +
        "If no thread or child process continues the work, set releaseOnExit: 'always'",
    });
  }
}
