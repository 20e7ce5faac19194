import {
  candidatesPrefix,
  type CheckId,
  checkNotesPrefix,
  type CheckRow,
  checksPrefix,
  decodeCandidate,
  decodeCheck,
  encodeCheckNote,
  encodeVerdict,
  type RequestPeriod,
  type RequestSample,
  verdictKey,
} from '@conclave/config-model';
import { createHash } from 'node:crypto';
import { firstValueFrom, Subscription } from 'rxjs';
import { abortable } from '../../base/cancellation.js';
import { asConclaveError } from '../../base/error-mapping.js';
import { isExitViolation } from '../../base/exit-guard.js';
import { type ReportMember } from '../../base/shared-report.js';
import { SlicedWork, type Steps } from '../../base/sliced-work.js';
import { type KeyChange } from '../../watch/revision-batch.js';
import {
  checkCandidates,
  type CheckContext,
  loadCandidate,
  type LoadedCandidate,
  tryResources,
  type Verdict,
} from '../admitting/candidate-check.js';
import { type ConfigReader } from '../admitting/config-reader.js';
import { type CheckEnding, CheckNotes } from './check-notes.js';
import { combinedVerdict, isReady } from './combined-report.js';
import { redactedSample } from './redacted-sample.js';
import { type InstanceReport } from './instance-report.js';
import { textOf } from '../receiving/release-choice.js';
import { retriedWatch } from '../receiving/retried-watch.js';
import { type PlacementDependencies } from './row-placement.js';

export interface ResponderDependencies extends PlacementDependencies, CheckContext {
  readonly reader: CheckContext['reader'] & Pick<ConfigReader, 'news$'>;
  readonly report: Pick<InstanceReport, 'instance' | 'startedAt' | 'group'>;
  readonly passesHealthCheck: () => Promise<boolean>;
  /** Empty if this client does not count requests. */
  readonly requestSamples: (period: RequestPeriod) => readonly RequestSample[];
  readonly redactRoute: (route: string) => string;
  /** Called when the checks cannot be watched, for example without the permission, and when they can again. */
  readonly watchingChanged: () => void;
}

interface ReceivedCheck {
  readonly id: CheckId;
  readonly row: CheckRow;
  /** The encoded row. */
  readonly text: string;
  /** The name under which this instance was selected. */
  readonly instance: string;
}

/**
 * Responds to the center's preflight checks, and to a rollout's probes for health and request counts. After any
 * failure it stays silent, which the center never takes for success.
 */
export class PreflightResponder {
  private readonly prefix: string;
  private readonly subscription: Subscription;
  private readonly parsing: SlicedWork;
  private readonly notes: CheckNotes;
  /** The checks in progress, by key. */
  private readonly running = new Map<string, AbortController>();
  private isDenied = false;

  constructor(private readonly context: ResponderDependencies) {
    const { env, app, traits } = context.settings;
    this.prefix = checksPrefix(env, app, traits.instanceId);
    this.parsing = new SlicedWork(context.clock);
    this.notes = new CheckNotes(context.kv, context.clock);
    const { link } = context.settings.wiring;
    if (link !== undefined) {
      this.subscription = new Subscription();
      link.serve(this.respondAsMember);
      return;
    }
    const signals$ = context.watches.open(this.prefix, { prefix: true, initial: true });
    this.subscription = retriedWatch(signals$, context.clock, () => this.setDenied(true)).subscribe(
      (signal) => {
        if (signal.kind !== 'batch') return;
        this.setDenied(false);
        for (const change of signal.batch.changes) this.onChange(change);
      },
    );
  }

  get isWatching(): boolean {
    return !this.subscription.closed && !this.isDenied;
  }

  close(): void {
    this.subscription.unsubscribe();
    this.parsing.stop();
    this.notes.close();
    for (const check of this.running.values()) check.abort();
  }

  private setDenied(isDenied: boolean): void {
    if (isDenied === this.isDenied) return;
    this.isDenied = isDenied;
    this.context.watchingChanged();
  }

  private onChange(change: KeyChange): void {
    const { key } = change;
    if (change.type === 'delete') return this.running.get(key)?.abort();
    if (this.running.has(key)) return;
    const check = new AbortController();
    this.running.set(key, check);
    void this.respond(key.slice(this.prefix.length), change.value, check.signal)
      .catch(() => undefined)
      .finally(() => this.running.delete(key));
  }

  private async respond(check: string, value: Uint8Array, ended: AbortSignal): Promise<void> {
    const { settings, report } = this.context;
    const text = textOf(value);
    const row = decodeCheck(text);
    // The center deletes a check for request counts at once, and still waits for the response.
    const signal = row.requests === undefined ? ended : new AbortController().signal;
    const { instance, startedAt } = report;
    // Of several clients in one process, the first collects the verdicts.
    const first = report.group.all.find(({ respond }) => respond !== undefined);
    if (!row.targets.includes(instance) || first?.respond !== this.respondAsMember) return;
    const id = { env: settings.env, app: settings.app, check };
    const work = (): Promise<CheckEnding> => this.sendVerdict({ id, row, text, instance }, signal);
    if (row.note === undefined) return void (await work());
    // An instance that lags must leave the check to another one.
    await this.catchUp(row, signal);
    const noted = {
      checkKey: this.prefix + check,
      noteKey: checkNotesPrefix(id) + row.note.id,
      note: encodeCheckNote({ instance, instanceId: settings.traits.instanceId, startedAt }),
      keepMs: row.note.keepMs,
    };
    await this.notes.during(noted, work);
  }

  /** Combines the verdicts of all clients and processes of this instance. */
  private async sendVerdict(
    { id, row, text, instance }: ReceivedCheck,
    signal: AbortSignal,
  ): Promise<CheckEnding> {
    const { kv, settings, report } = this.context;
    const { startedAt } = report;
    const peers = report.group.all.filter(({ respond }) => respond !== this.respondAsMember);
    const send = async (verdict: Verdict): Promise<void> => {
      const encoded = encodeVerdict({ hash: row.hash, ...this.redacted(verdict) });
      await kv.put(verdictKey(id, instance), encoded, { lease: row.verdictLease, signal });
    };
    const members = (): readonly ReportMember[] => settings.wiring.members?.all ?? [];
    const asked = members().filter(isReady);
    const counters = (row.requests && settings.wiring.members?.counters) ?? [];
    const requests = [
      ...asked.map((member) => member.request(id.check, text)),
      ...counters.map((counter) => counter.request(id.check, text)),
      ...peers.flatMap((peer) => peer.respond?.(id.check, text) ?? []),
    ];
    const own = await this.verdictOn(id, row, signal, send);
    const responses = requests.length === 0 ? [] : await abortable(Promise.all(requests), signal);
    const silent = members().flatMap((member) => (asked.includes(member) ? [] : [undefined]));
    const verdict = own && combinedVerdict(own, [...responses, ...silent]);
    const hasFinished = !responses.includes(undefined);
    if (verdict === undefined) return hasFinished ? 'declined' : 'unfinished';
    await send(row.candidates === 0 ? { ...verdict, startedAt } : verdict);
    return hasFinished ? 'responded' : 'unfinished';
  }

  /** The client that reports the instance has received the check, and sends the verdict. */
  readonly respondAsMember = async (check: string, value: string): Promise<string | undefined> => {
    const { env, app, warn } = this.context.settings;
    const stop = new AbortController();
    this.running.set(check, stop);
    try {
      const row = decodeCheck(value);
      const verdict = await this.verdictOn({ env, app, check }, row, stop.signal);
      return verdict && encodeVerdict({ hash: row.hash, ...this.redacted(verdict) });
    } catch (error) {
      if (!stop.signal.aborted)
        warn({
          code: 'report-failed',
          message: `a check of the config center failed (${asConclaveError(error).message}), so this instance does not pass it; correct the cause, and run the check again`,
        });
      return undefined;
    } finally {
      this.running.delete(check);
    }
  };

  /** It includes the routes of other processes, because a preload under `conclave run` knows no secrets. */
  private redacted(verdict: Verdict): Verdict {
    const requests = verdict.requests?.map((sample) => redactedSample(sample, this.context.redactRoute));
    return { ...verdict, ...(requests && { requests }) };
  }

  /** Undefined for a failed probe, and for a check that has ended. */
  private async verdictOn(
    id: CheckId,
    row: CheckRow,
    signal: AbortSignal,
    sendEarly?: (verdict: Verdict) => Promise<void>,
  ): Promise<Verdict | undefined> {
    if (row.requests !== undefined)
      return { validators: 0, violations: [], requests: this.context.requestSamples(row.requests) };
    if (row.candidates === 0)
      return (await this.context.passesHealthCheck()) ? { validators: 0, violations: [] } : undefined;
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
  private async catchUp(
    { revisions = new Map<string, bigint>() }: CheckRow,
    signal: AbortSignal,
  ): Promise<void> {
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
    return new Promise((resolve, reject) => this.parsing.add(parseAll(texts, resolve, reject)));
  }
}

function* parseAll(
  texts: readonly string[],
  resolve: (candidates: readonly LoadedCandidate[]) => void,
  reject: (error: unknown) => void,
): Steps {
  try {
    const candidates: LoadedCandidate[] = [];
    for (const text of texts) candidates.push(yield* loadCandidate(decodeCandidate(text)));
    resolve(candidates);
  } catch (error) {
    reject(error);
  }
}
