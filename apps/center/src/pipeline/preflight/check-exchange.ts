import { createHash, randomBytes } from 'node:crypto';
import { isConclaveError, type LeaseId } from '@conclave/client';
import {
  candidatesPrefix,
  type CheckId,
  checkKey,
  ConfigModelError,
  decodeVerdict,
  encodeCheck,
  verdictKey,
  type VerdictRow,
  verdictsPrefix,
} from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { CenterClock, StoreClient } from '../../platform/runtime/runtime.js';

export const checkTimeoutMs = 2_000;
/** Removes the keys of a check whose center has crashed. */
const leaseTtl = '15s';

export interface CheckTarget {
  /** The name in the key of its report. It differs from the id while another client has that id too. */
  readonly name: string;
  readonly instanceId: string;
}

/** A check of one app. */
export interface CheckRequest {
  readonly env: string;
  readonly app: string;
  /** The encoded candidate rows. */
  readonly candidates: readonly string[];
  readonly targets: readonly CheckTarget[];
}

/** By instance. An instance that did not respond in time is absent. */
export type Verdicts = ReadonlyMap<string, VerdictRow>;

/** Sends checks to instances through the store, and collects their verdicts. */
@Injectable()
export class CheckExchange {
  constructor(
    private readonly client: StoreClient,
    private readonly clock: CenterClock,
  ) {}

  /** Undefined when the store failed. It leaves no keys behind. */
  async ask(request: CheckRequest): Promise<Verdicts | undefined> {
    const grants = [this.client.leases.grantOnce(leaseTtl), this.client.leases.grantOnce(leaseTtl)] as const;
    try {
      const [lease, verdictLease] = await Promise.all(grants);
      const id = { env: request.env, app: request.app, check: randomBytes(8).toString('hex') };
      const hash = await this.write(id, request, lease, verdictLease);
      return await this.collect(id, request.targets, hash);
    } catch (error) {
      if (isConclaveError(error)) return undefined;
      throw error;
    } finally {
      // Awaited, because a commit may require that nothing new exists under the environment's prefix.
      await Promise.allSettled(grants.map(async (grant) => this.client.leases.revoke(await grant)));
    }
  }

  private async write(
    id: CheckId,
    { candidates, targets }: CheckRequest,
    lease: LeaseId,
    verdictLease: LeaseId,
  ): Promise<string> {
    const { kv } = this.client;
    const hash = createHash('sha256').update(candidates.join('')).digest('hex');
    await Promise.all(candidates.map((text, at) => kv.put(`${candidatesPrefix(id)}${at}`, text, { lease })));
    await Promise.all(
      [...new Set(targets.map(({ instanceId }) => instanceId))].map((instanceId) => {
        const names = targets.filter((target) => target.instanceId === instanceId).map(({ name }) => name);
        const row = encodeCheck({ targets: names, candidates: candidates.length, hash, verdictLease });
        return kv.put(checkKey(id, instanceId), row, { lease });
      }),
    );
    return hash;
  }

  private collect(id: CheckId, targets: readonly CheckTarget[], hash: string): Promise<Verdicts> {
    const expected = new Map(targets.map(({ name }) => [verdictKey(id, name), name]));
    const verdicts = new Map<string, VerdictRow>();
    return new Promise((resolve) => {
      const finish = (): void => {
        timer.cancel();
        watching.abort();
        resolve(verdicts);
      };
      const watching = new AbortController();
      const timer = this.clock.setTimer(checkTimeoutMs, finish);
      const options = { prefix: true, initial: true, signal: watching.signal };
      this.client.watch.events(verdictsPrefix(id), options).subscribe({
        next: ({ changes }) => {
          for (const change of changes) {
            const instance = expected.get(change.key);
            const verdict = change.type === 'put' ? readVerdict(change.value) : undefined;
            if (instance !== undefined && verdict?.hash === hash) verdicts.set(instance, verdict);
          }
          if (verdicts.size === expected.size) finish();
        },
        error: finish,
        complete: finish,
      });
    });
  }
}

/** A malformed verdict counts as silence. */
function readVerdict(value: Uint8Array): VerdictRow | undefined {
  try {
    return decodeVerdict(new TextDecoder().decode(value));
  } catch (error) {
    if (error instanceof ConfigModelError) return undefined;
    throw error;
  }
}
