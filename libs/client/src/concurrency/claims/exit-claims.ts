import { ChurnMap } from '../../base/churn-map.js';
import { encodedTxn, type UnsentTxn } from '../../base/exit/encoded-txn.js';
import { type OnExit } from '../../base/host.js';

interface ExitClaim {
  deletion(): UnsentTxn;
}

interface ExitHandle {
  abandon(): void;
}

/**
 * The claims of a client whose keys are deleted when its process exits. Waiting claims count too, because a dead
 * candidate would win the election and block it.
 *
 * Invariant: it listens for the exit exactly while it has a claim.
 */
export class ExitClaims {
  private readonly claims = new ChurnMap<ExitClaim, { handle?: ExitHandle }>();
  private stopListening: (() => void) | undefined;

  constructor(private readonly onExit?: OnExit) {}

  add(claim: ExitClaim): void {
    this.claims.set(claim, {});
    this.stopListening ??= this.onExit?.(() => this.exit());
  }

  /** Has no effect on a claim that was not added. */
  setHandle(claim: ExitClaim, handle: ExitHandle): void {
    const entry = this.claims.get(claim);
    if (entry !== undefined) entry.handle = handle;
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
  exit(): readonly Uint8Array[] {
    const claims = [...this.claims.keys()];
    for (const claim of claims) this.claims.get(claim)?.handle?.abandon();
    return claims.map((claim) => encodedTxn(claim.deletion()));
  }
}
