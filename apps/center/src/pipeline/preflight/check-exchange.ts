import { createHash } from 'node:crypto';
import { type LeaseId, op } from '@conclave/client';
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
import { lastValueFrom, takeUntil, takeWhile, tap } from 'rxjs';
import { CenterRandom } from '../../platform/runtime/random.js';
import { CenterClock, StoreClient } from '../../platform/runtime/runtime.js';
import { after } from '../../platform/runtime/timing.js';
import { isStoreError } from '../../platform/store/store-errors.js';
import { StoreWriter } from '../../platform/store/store-writer.js';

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
    private readonly writer: StoreWriter,
    private readonly clock: CenterClock,
    private readonly random: CenterRandom,
  ) {}

  /** Undefined when the store failed. It leaves no keys behind. */
  async ask(request: CheckRequest): Promise<Verdicts | undefined> {
    const grants = [this.client.leases.grantOnce(leaseTtl), this.client.leases.grantOnce(leaseTtl)] as const;
    try {
      const [lease, verdictLease] = await Promise.all(grants);
      const id = { env: request.env, app: request.app, check: this.random.bytes(8).toString('hex') };
      const hash = await this.write(id, request, lease, verdictLease);
      return await this.collect(id, request.targets, hash);
    } catch (error) {
      if (isStoreError(error)) return undefined;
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
    const put = (key: string, row: string): Promise<unknown> =>
      this.writer.write(op.put(key, row, { lease }));
    const hash = createHash('sha256').update(candidates.join('')).digest('hex');
    await Promise.all(candidates.map((text, at) => put(`${candidatesPrefix(id)}${at}`, text)));
    await Promise.all(
      [...new Set(targets.map(({ instanceId }) => instanceId))].map((instanceId) => {
        const names = targets.filter((target) => target.instanceId === instanceId).map(({ name }) => name);
        const row = encodeCheck({ targets: names, candidates: candidates.length, hash, verdictLease });
        return put(checkKey(id, instanceId), row);
      }),
    );
    return hash;
  }

  private async collect(id: CheckId, targets: readonly CheckTarget[], hash: string): Promise<Verdicts> {
    const expected = new Map(targets.map(({ name }) => [verdictKey(id, name), name]));
    const verdicts = new Map<string, VerdictRow>();
    const collected$ = this.client.watch.events(verdictsPrefix(id), { prefix: true, initial: true }).pipe(
      tap(({ changes }) => {
        for (const change of changes) {
          const instance = expected.get(change.key);
          const verdict = change.type === 'put' ? readVerdict(change.value) : undefined;
          if (instance !== undefined && verdict?.hash === hash) verdicts.set(instance, verdict);
        }
      }),
      takeWhile(() => verdicts.size < expected.size),
      takeUntil(after(this.clock, checkTimeoutMs)),
    );
    await lastValueFrom(collected$, { defaultValue: undefined });
    return verdicts;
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
