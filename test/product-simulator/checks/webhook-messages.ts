import { type CreateWebhook, type WebhookKind, type WebhookPayload } from '@conclave/center-api';
import { type Commit, entryOf } from '../model/model.js';
import { differences } from '../model/values.js';
import { type Request } from '../world/api.js';
import { appOf, nameOf, namespaces } from '../world/cast.js';
import { Checker, settleMs } from './checker.js';

type Rate = readonly [messages: number, windowMs: number];

/** From `docs/guides/webhooks.md`: what each service allows, and the pace that the center promises. */
const rates: Readonly<Record<WebhookKind, { limits: readonly Rate[]; pace: readonly Rate[] }>> = {
  generic: { limits: [], pace: [] },
  feishu: { limits: [[100, 60_000]], pace: [[1, 660]] },
  slack: { limits: [[1, 1_000]], pace: [[1, 1_100]] },
  dingtalk: { limits: [[20, 60_000]], pace: [[18, 62_000]] },
  wecom: { limits: [[20, 60_000]], pace: [[18, 62_000]] },
  teams: {
    limits: [
      [4, 1_000],
      [25, 300_000],
    ],
    pace: [
      [1, 300],
      [23, 305_000],
    ],
  },
};

/** The time for the reads and writes between two messages. */
const slackMs = 1_000;

interface Webhook {
  readonly kind: WebhookKind;
  readonly sentAt: number[];
  /** For each release that it has not been notified of, the phrases that identify the message. */
  readonly missing: (readonly string[])[];
}

/** A webhook gets a message for each release that changes its app's values, as fast as its service allows. */
export class WebhookMessages extends Checker {
  /** By name, which is the app that it filters for. */
  private readonly webhooks = new Map<string, Webhook>();
  private requestedKind: WebhookKind = 'generic';

  onRequest({ route, body }: Request): void {
    if (route === 'POST /webhooks') this.requestedKind = (body as CreateWebhook).kind ?? 'generic';
  }

  override onCommit(commit: Commit): void {
    const { audit, released, before, after } = commit;
    for (const { action, subject = '' } of audit) {
      if (action === 'webhook-created')
        this.webhooks.set(subject, { kind: this.requestedKind, sentAt: [], missing: [] });
      if (action === 'webhook-deleted') this.webhooks.delete(subject);
    }
    const { env = '', at = 0 } = entryOf(commit, 'released', 'rolled-back') ?? {};
    if (released.length === 0 || entryOf(commit, 'rollout-promoted') !== undefined) return;
    for (const [app, { missing }] of this.webhooks) {
      const isChanged = (name: string): boolean =>
        appOf(name) === app &&
        differences(before.effective(env, name), after.effective(env, name)).length > 0;
      const own = released
        .filter(({ name }) => appOf(name) === app)
        .map(({ name }) => `${name}, release ${after.document(env, name)?.release}`);
      if (namespaces.some(isChanged)) missing.push([` in ${env}`, timeOf(at), ...own]);
    }
  }

  onWebhook(name: string, body: string): void {
    const [webhook, text] = [this.webhooks.get(name), asChatText(body)];
    if (webhook === undefined || /Conclave: (test message|webhook test)/.test(text)) return;
    const { kind, sentAt, missing } = webhook;
    if (this.world.time.now < nextTime(sentAt, rates[kind].limits))
      this.report('webhook-exceeds-limit', `the webhook of ${name} got more messages than ${kind} allows`);
    sentAt.push(this.world.time.now);
    const at = missing.findIndex((phrases) => phrases.every((phrase) => text.includes(phrase)));
    if (at >= 0 && text.includes('Conclave: release ')) missing.splice(at, 1);
  }

  override afterStep(): void {
    for (const [app, webhook] of this.webhooks)
      if (webhook.missing.length > 0 && !this.mayBeWaiting(webhook))
        this.report(
          'webhook-misses-change',
          `a release changed the values of ${app}, and its webhook got no message`,
        );
  }

  /** Waits only while a queue drains at its pace, and then demands every message. */
  override async atEnd(): Promise<void> {
    while ([...this.webhooks.values()].some((each) => each.missing.length > 0 && this.mayBeWaiting(each)))
      await this.world.time.advance(slackMs);
    this.afterStep();
  }

  private mayBeWaiting({ kind, sentAt }: Webhook): boolean {
    const dueAt = nextTime(sentAt, rates[kind].pace) + slackMs;
    return this.world.time.now < Math.max(dueAt, this.world.disturbedUntil + settleMs);
  }
}

/** The earliest time at which another message keeps these rates. */
function nextTime(sentAt: readonly number[], each: readonly Rate[]): number {
  return Math.max(...each.map(([messages, windowMs]) => (sentAt.at(-messages) ?? -Infinity) + windowMs));
}

function timeOf(at: number | string): string {
  return new Date(at).toISOString().slice(11, 19);
}

/** Gives a generic payload the phrases of a chat message. */
function asChatText(body: string): string {
  const { type, timestamp, data } = JSON.parse(body) as Partial<WebhookPayload>;
  if (data === undefined) return body;
  const releases = data.namespaces.map((each) => `${nameOf(each)}, release ${each.release}`);
  return `Conclave: ${type!.replace('.', ' ')} in ${data.env} ${releases.join()} ${timeOf(timestamp!)}`;
}
