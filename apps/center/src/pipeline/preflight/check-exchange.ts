import { createHash } from 'node:crypto';
import { candidatesPrefix, type CheckRow, encodeCandidate } from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { filter, firstValueFrom, merge, type Observable } from 'rxjs';
import { CenterRandom } from '../../platform/runtime/random.js';
import { CenterClock, StoreClient } from '../../platform/runtime/runtime.js';
import { after } from '../../platform/runtime/timing.js';
import { isStoreError } from '../../platform/store/store-errors.js';
import { StoreWriter } from '../../platform/store/store-writer.js';
import { type CheckTarget, hasResponded, OpenCheck, type Verdicts } from './open-check.js';

/** Removes the keys of a check whose center has crashed. */
const leaseTtl = '15s';
/** The first instance of a ping gets this head start. */
const preferredMs = 300;
const pingedMax = 30;

/** A check of one app. */
export interface CheckRequest {
  readonly env: string;
  readonly app: string;
  /** The encoded candidate rows. Without any, the check is a probe. */
  readonly candidates: readonly string[];
  readonly revisions?: CheckRow['revisions'];
  readonly connect?: CheckRow['connect'];
  readonly requests?: CheckRow['requests'];
}

export interface Probe extends Pick<CheckRequest, 'env' | 'app' | 'requests'> {
  readonly first: Round;
  /** Decides whether another round follows the first. */
  readonly second?: (verdicts: Verdicts) => Round | undefined;
}

export interface Round {
  /** The instances to ask. Those of the earlier round can still respond. */
  readonly targets: readonly CheckTarget[];
  readonly waitMs: number;
  /** Default: every target has sent its final verdict. */
  readonly isDone?: (verdicts: Verdicts) => boolean;
}

/** Sends checks to instances through the store, and collects their verdicts. */
@Injectable()
export class CheckExchange {
  constructor(
    private readonly client: StoreClient,
    private readonly writer: StoreWriter,
    private readonly clock: CenterClock,
    private readonly random: CenterRandom,
  ) {}

  /** Undefined when the store failed. It leaves no check, candidate or verdict behind. */
  async open<T>(request: CheckRequest, use: (check: OpenCheck) => Promise<T>): Promise<T | undefined> {
    const grants = [this.client.leases.grantOnce(leaseTtl), this.client.leases.grantOnce(leaseTtl)] as const;
    try {
      const [lease, verdictLease] = await Promise.all(grants);
      const id = { env: request.env, app: request.app, check: this.random.bytes(8).toString('hex') };
      const { candidates: texts, revisions, connect, requests } = request;
      const hash = createHash('sha256').update(texts.join('')).digest('hex');
      const row = { candidates: texts.length, hash, verdictLease, revisions, connect, requests };
      const candidates = texts.map((value, at) => ({ key: `${candidatesPrefix(id)}${at}`, value }));
      return await use(new OpenCheck(this.client, this.writer, { id, lease, row, candidates }));
    } catch (error) {
      if (isStoreError(error)) return undefined;
      throw error;
    } finally {
      // Awaited, because a commit may require that nothing new exists under the environment's prefix.
      await Promise.allSettled(grants.map(async (grant) => this.client.leases.revoke(await grant)));
    }
  }

  /** Requests the health or the request counts of several instances at once. Undefined when the store failed. */
  ask({ first, second, ...probe }: Probe): Promise<Verdicts | undefined> {
    return this.open({ ...probe, candidates: [] }, async (check) => {
      const run = async ({ targets, waitMs, isDone }: Round): Promise<void> => {
        await check.send(targets);
        // These checks repeat, and a key that awaited a silent instance would keep failing commits in its environment.
        if (probe.requests !== undefined && targets.length > 0) await check.withdraw(targets);
        const hasAll = (verdicts: Verdicts): boolean => targets.every((each) => hasResponded(verdicts, each));
        const done$ = check.verdicts$().pipe(filter(isDone ?? hasAll));
        await firstValueFrom(merge(done$, after(this.clock, waitMs)));
      };
      await run(first);
      const next = second?.(check.verdicts);
      if (next !== undefined) await run(next);
      return check.verdicts;
    });
  }

  /**
   * Finds an instance that responds, preferably the first. The check changes no namespace, so every SDK with preflight
   * responds without running user code, whatever its health.
   *
   * @param limit$ ends the search.
   */
  ping<T extends CheckTarget>(
    { env, app, revisions }: CheckRequest,
    targets: readonly T[],
    limit$: Observable<unknown>,
  ): Promise<T | undefined> {
    const ref = { app, namespace: 'ping' };
    const unusedBase = encodeCandidate({ ref, format: 'json', extends: [], content: '{}', isBase: true });
    return this.open({ env, app, revisions, candidates: [unusedBase] }, async (check) => {
      const ended$ = merge(check.verdicts$().pipe(filter(({ size }) => size > 0)), limit$);
      await check.send(targets.slice(0, 1));
      await firstValueFrom(merge(ended$, after(this.clock, preferredMs)));
      if (check.verdicts.size === 0) {
        // Instances that start together often run on one machine, and fail together.
        const stride = Math.ceil((targets.length - 1) / pingedMax);
        await check.send(targets.slice(1).filter((_, at) => at % stride === 0));
        await firstValueFrom(ended$, { defaultValue: undefined });
      }
      return targets.find(({ name }) => check.verdicts.has(name));
    });
  }
}
