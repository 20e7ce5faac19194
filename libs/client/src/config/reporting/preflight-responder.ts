import {
  candidatesPrefix,
  type CheckId,
  type CheckRow,
  decodeCandidate,
  decodeCheck,
  encodeVerdict,
  type RequestPeriod,
  type RequestSample,
} from '@conclave/config-model';
import { createHash } from 'node:crypto';
import { firstValueFrom } from 'rxjs';
import { abortable } from '../../base/cancellation.js';
import { asConclaveError } from '../../base/error-mapping.js';
import { isExitViolation } from '../../base/exit-guard.js';
import { type Clock } from '../../base/runtime.js';
import { SlicedWork, type Steps } from '../../base/sliced-work.js';
import { type Kv } from '../../kv/kv.js';
import {
  checkCandidates,
  type CheckContext,
  loadCandidate,
  type LoadedCandidate,
  tryResources,
  type Verdict,
} from '../admitting/candidate-check.js';
import { type ConfigReader } from '../admitting/config-reader.js';
import { type ConfigSettings } from '../model/config-options.js';
import { redactedSample } from './redacted-sample.js';

export interface ResponderDependencies extends CheckContext {
  readonly kv: Kv;
  readonly clock: Clock;
  readonly settings: ConfigSettings;
  readonly reader: CheckContext['reader'] & Pick<ConfigReader, 'news$'>;
  readonly passesHealthCheck: () => Promise<boolean>;
  /** Empty if this client does not count requests. */
  readonly requestSamples: (period: RequestPeriod) => readonly RequestSample[];
  readonly redactRoute: (route: string) => string;
}

/** Computes one client's verdicts on preflight checks, and on a rollout's probes for health and request counts. */
export class PreflightResponder {
  private readonly parsing: SlicedWork;
  private readonly closed = new AbortController();

  constructor(private readonly context: ResponderDependencies) {
    this.parsing = new SlicedWork(context.clock);
  }

  close(): void {
    this.parsing.stop();
    this.closed.abort();
  }

  /** Resolves to the encoded verdict, or to undefined. Never rejects. */
  async respond(check: string, value: string): Promise<string | undefined> {
    const { env, app, warn } = this.context.settings;
    const { signal } = this.closed;
    try {
      const row = decodeCheck(value);
      const verdict = await this.verdictOn({ env, app, check }, row, signal);
      return verdict && encodeVerdict({ hash: row.hash, ...this.redacted(verdict) });
    } catch (error) {
      if (!signal.aborted)
        warn({
          code: 'report-failed',
          message: `a check of the config center failed (${asConclaveError(error).message}), so this instance does not pass it; correct the cause, and run the check again`,
        });
      return undefined;
    }
  }

  /** It includes the routes of other processes, because a preload under `conclave run` knows no secrets. */
  redacted(verdict: Verdict): Verdict {
    const requests = verdict.requests?.map((sample) => redactedSample(sample, this.context.redactRoute));
    return { ...verdict, ...(requests && { requests }) };
  }

  /** Undefined for a failed probe, and for a check that has ended. */
  async verdictOn(
    id: CheckId,
    row: CheckRow,
    ended: AbortSignal,
    sendEarly?: (verdict: Verdict) => Promise<void>,
  ): Promise<Verdict | undefined> {
    if (row.requests !== undefined)
      return { validators: 0, violations: [], requests: this.context.requestSamples(row.requests) };
    if (row.candidates === 0)
      return (await this.context.passesHealthCheck()) ? { validators: 0, violations: [] } : undefined;
    const signal = AbortSignal.any([ended, this.closed.signal]);
    const texts = await this.readCandidates(id, row, signal);
    if (texts === undefined) return undefined;
    const candidates = await abortable(this.parsed(texts), signal);
    await this.catchUp(row, signal);
    if (row.connect !== undefined) return tryResources(candidates, row.connect, this.context, signal);
    const verdict = await checkCandidates(candidates, this.context, signal, sendEarly);
    if (verdict.violations.some(({ message }) => isExitViolation(message)))
      this.context.settings.warn({
        code: 'validator-exited',
        message:
          'a validator tried to exit while it checked unreleased values; this process keeps running with its current values; correct the draft',
      });
    return verdict;
  }

  /** A verdict that is based on an older release would let two releases pass that are invalid together. */
  async catchUp({ revisions = new Map<string, bigint>() }: CheckRow, signal: AbortSignal): Promise<void> {
    const { reader } = this.context;
    const isBehind = ([name, revision]: readonly [string, bigint]): boolean => {
      const { live, failure } = reader.find(name) ?? {};
      return live !== undefined && failure === undefined && live.revision < revision;
    };
    while ([...revisions].some(isBehind)) await abortable(firstValueFrom(reader.news$), signal);
  }

  /** Undefined when the check has ended. */
  private async readCandidates(
    id: CheckId,
    row: CheckRow,
    signal: AbortSignal,
  ): Promise<string[] | undefined> {
    const keys = Array.from({ length: row.candidates }, (_, at) => `${candidatesPrefix(id)}${at}`);
    const entries = await Promise.all(keys.map((key) => this.context.kv.get(key, { signal })));
    const texts = entries.map((entry) => entry?.text ?? '');
    return createHash('sha256').update(texts.join('')).digest('hex') === row.hash ? texts : undefined;
  }

  /** Parses in slices, so that a large candidate does not stall the application. */
  private parsed(texts: readonly string[]): Promise<readonly LoadedCandidate[]> {
    return new Promise((resolve, reject) =>
      this.parsing.add(parseAll(texts, this.context.reader, resolve, reject)),
    );
  }
}

function* parseAll(
  texts: readonly string[],
  reader: CheckContext['reader'],
  resolve: (candidates: readonly LoadedCandidate[]) => void,
  reject: (error: unknown) => void,
): Steps {
  try {
    const candidates: LoadedCandidate[] = [];
    for (const text of texts) candidates.push(yield* loadCandidate(decodeCandidate(text), reader));
    resolve(candidates);
  } catch (error) {
    reject(error);
  }
}
