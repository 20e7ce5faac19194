import {
  type CheckId,
  checkNotesPrefix,
  type CheckRow,
  checksPrefix,
  decodeCheck,
  encodeCheckNote,
  encodeVerdict,
  verdictKey,
} from '@conclave/config-model';
import { type Subscription } from 'rxjs';
import { abortable } from '../base/cancellation.js';
import { type Verdict } from '../config/admitting/candidate-check.js';
import { textOf } from '../config/receiving/release-choice.js';
import { retriedWatch } from '../config/receiving/retried-watch.js';
import { type ClientReport } from '../config/reporting/client-report.js';
import { type KeyChange } from '../watch/revision-batch.js';
import { type CheckEnding, CheckNotes } from './check-notes.js';
import { combinedVerdict, isReady } from './combined-report.js';
import { type Instance } from './instance.js';

/**
 * Responds to the center's preflight checks, and to a rollout's probes for health and request counts, with the verdicts
 * of all parts. After any failure it stays silent, which the center never takes for success.
 */
export class CheckWatch {
  /** True without the permission to watch checks. The center must then not wait for this instance. */
  isDenied = false;
  /** The part whose connection is used. */
  private readonly part: ClientReport;
  private readonly prefix: string;
  private readonly subscription: Subscription;
  private readonly notes: CheckNotes;
  /** The checks in progress, by key. */
  private readonly running = new Map<string, AbortController>();

  constructor(private readonly instance: Instance) {
    const { context, settings } = (this.part = instance.writer.part);
    this.prefix = checksPrefix(settings.env, settings.app, settings.traits.instanceId);
    this.notes = new CheckNotes(context.kv, context.clock);
    const signals$ = context.watches.open(this.prefix, { prefix: true, initial: true });
    const retried$ = retriedWatch(signals$, context.clock, () => this.setDenied(true));
    this.subscription = retried$.subscribe((signal) => {
      if (signal.kind !== 'batch') return;
      this.setDenied(false);
      for (const change of signal.batch.changes) this.onChange(change);
    });
  }

  close(): void {
    this.subscription.unsubscribe();
    this.notes.close();
    for (const check of this.running.values()) check.abort();
  }

  private setDenied(isDenied: boolean): void {
    if (isDenied === this.isDenied) return;
    this.isDenied = isDenied;
    this.instance.due();
  }

  private onChange(change: KeyChange): void {
    const { key } = change;
    if (change.type === 'delete') return this.running.get(key)?.abort();
    if (this.running.has(key)) return;
    const check = new AbortController();
    this.running.set(key, check);
    void this.respond(key.slice(this.prefix.length), textOf(change.value), check.signal)
      .catch(() => undefined)
      .finally(() => this.running.delete(key));
  }

  private async respond(check: string, text: string, ended: AbortSignal): Promise<void> {
    const { env, app, traits } = this.part.settings;
    const { parts, writer, startedAt } = this.instance;
    const row = decodeCheck(text);
    // The center deletes a check for request counts at once, and still waits for the response.
    const signal = row.requests === undefined ? ended : new AbortController().signal;
    const first = parts.find(({ responder }) => responder)?.responder;
    const { name } = writer.placement;
    if (!row.targets.includes(name) || first === undefined) return;
    const id = { env, app, check };
    const work = (): Promise<CheckEnding> => this.sendVerdict(id, row, text, signal);
    if (row.note === undefined) return void (await work());
    // An instance that lags must leave the check to another one.
    await first.catchUp(row, signal);
    const noted = {
      checkKey: this.prefix + check,
      noteKey: checkNotesPrefix(id) + row.note.id,
      note: encodeCheckNote({ instance: name, instanceId: traits.instanceId, startedAt }),
      keepMs: row.note.keepMs,
    };
    await this.notes.during(noted, work);
  }

  private async sendVerdict(
    id: CheckId,
    row: CheckRow,
    text: string,
    signal: AbortSignal,
  ): Promise<CheckEnding> {
    const [first, ...others] = this.instance.parts.flatMap(({ responder }) => responder ?? []);
    if (first === undefined) return 'declined';
    const { name } = this.instance.writer.placement;
    const { kv } = this.part.context;
    const { members } = this.part.settings.wiring.command ?? {};
    const send = async (verdict: Verdict): Promise<void> => {
      const encoded = encodeVerdict({ hash: row.hash, ...first.redacted(verdict) });
      await kv.put(verdictKey(id, name), encoded, { lease: row.verdictLease, signal });
    };
    const asked = members?.all.filter(isReady) ?? [];
    const counters = (row.requests && members?.counters) ?? [];
    const requests = [
      ...[...asked, ...counters].map((member) => member.request(id.check, text)),
      ...others.map((responder) => responder.respond(id.check, text)),
    ];
    const own = await first.verdictOn(id, row, signal, send);
    const responses = requests.length === 0 ? [] : await abortable(Promise.all(requests), signal);
    const silent = members?.all.flatMap((member) => (asked.includes(member) ? [] : [undefined])) ?? [];
    const verdict = own && combinedVerdict(own, [...responses, ...silent]);
    const hasFinished = !responses.includes(undefined);
    if (verdict === undefined) return hasFinished ? 'declined' : 'unfinished';
    await send(row.candidates === 0 ? { ...verdict, startedAt: this.instance.startedAt } : verdict);
    return hasFinished ? 'responded' : 'unfinished';
  }
}
