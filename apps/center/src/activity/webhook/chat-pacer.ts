import { type WebhookKind } from '@conclave/center-api';
import { type CenterClock } from '../../platform/runtime/runtime.js';
import { type CredentialCipher } from './credential-cipher.js';
import { isEncrypted, type WebhookRow } from './webhook-rows.js';

/** Each service's limit as an even interval, plus 10% for test messages and varying latency. */
const intervalsMs: Readonly<Record<WebhookKind, number>> = {
  generic: 0,
  // 1 per second.
  slack: 1_100,
  // 25 in five minutes, for the cards that a workflow posts.
  teams: 13_200,
  // 20 per minute.
  dingtalk: 3_300,
  wecom: 3_300,
  // 100 per minute.
  feishu: 660,
};

/** The shortest time between two of a webhook's messages. */
export function intervalMsOf(row: WebhookRow): number {
  return isEncrypted(row) ? intervalsMs[row.kind] : 0;
}

/** Spaces the messages to each bot. Webhooks with the same URL share its limit. */
export class ChatPacer {
  /** By URL: the interval after the last message. */
  private readonly pauses = new Map<string, { readonly from: number; readonly until: number }>();

  constructor(
    private readonly clock: Pick<CenterClock, 'wall'>,
    private readonly cipher: CredentialCipher,
  ) {}

  /** @returns the milliseconds to wait before the next call (resolves). After 0, the caller must send at once. */
  async claim(row: WebhookRow): Promise<number> {
    const intervalMs = intervalMsOf(row);
    const credentials = isEncrypted(row) && intervalMs > 0 ? await this.cipher.decrypt(row) : undefined;
    if (typeof credentials !== 'object') return 0;
    const now = this.clock.wall();
    // A clock that was set back must not extend a pause.
    for (const [url, { from, until }] of this.pauses) if (now < from || now >= until) this.pauses.delete(url);
    const pause = this.pauses.get(credentials.url);
    if (pause !== undefined) return pause.until - now;
    this.pauses.set(credentials.url, { from: now, until: now + intervalMs });
    return 0;
  }
}
