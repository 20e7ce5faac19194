import { type WebhookKind } from '@conclave/center-api';
import { type CenterClock } from '../../platform/runtime/runtime.js';
import { type CredentialCipher } from './credential-cipher.js';
import { isEncrypted, type WebhookRow } from './webhook-rows.js';

type Limit = readonly [messages: number, windowMs: number];

const windowMaxMs = 305_000;

/** Each service's limits, with a margin for test messages and varying latency. */
const limitsByKind: Readonly<Record<WebhookKind, readonly Limit[]>> = {
  generic: [],
  // 1 per second.
  slack: [[1, 1_100]],
  // 4 per second, and 25 in five minutes for the cards that a workflow posts.
  teams: [
    [1, 300],
    [23, windowMaxMs],
  ],
  // 20 per minute.
  dingtalk: [[18, 62_000]],
  wecom: [[18, 62_000]],
  // 5 per second, and 100 per minute.
  feishu: [[1, 660]],
};

function limitsOf(row: WebhookRow): readonly Limit[] {
  return isEncrypted(row) ? limitsByKind[row.kind] : [];
}

/** Adds an attempt to the times that the next driver needs. Undefined for a webhook without limits. */
export function withAttemptTime(
  row: WebhookRow,
  earlier: readonly number[] | undefined,
  at: number,
): readonly number[] | undefined {
  const counts = limitsOf(row).map(([messages]) => messages);
  return counts.length === 0 ? undefined : [...(earlier ?? []), at].slice(-Math.max(...counts));
}

interface Bot {
  /** The times of its recent messages, in ascending order. */
  times: readonly number[];
  /** The webhooks whose stored times are included. */
  readonly webhooks: Set<string>;
}

/** Keeps the messages to each bot within its limits. Webhooks with the same URL share them. */
export class ChatPacer {
  /** By URL. */
  private readonly bots = new Map<string, Bot>();

  constructor(
    private readonly clock: Pick<CenterClock, 'wall'>,
    private readonly cipher: CredentialCipher,
  ) {}

  /**
   * @param stored the times of the webhook's attempts, which include those of earlier drivers.
   * @returns the milliseconds to wait before the next call (resolves). After 0, the caller must send at once.
   */
  async claim(row: WebhookRow, stored: readonly number[] = []): Promise<number> {
    const limits = limitsOf(row);
    const credentials = isEncrypted(row) && limits.length > 0 ? await this.cipher.decrypt(row) : undefined;
    if (typeof credentials !== 'object') return 0;
    const now = this.clock.wall();
    const bot = this.bots.get(credentials.url) ?? { times: [], webhooks: new Set<string>() };
    // A time from a clock that was ahead must not extend a wait.
    const times = [...bot.times, ...(bot.webhooks.has(row.name) ? [] : stored)]
      .map((at) => Math.min(at, now))
      .filter((at) => at > now - windowMaxMs)
      .sort((a, b) => a - b);
    const waitMs = Math.max(
      0,
      ...limits.map(([messages, ms]) => Math.ceil((times.at(-messages) ?? -Infinity) + ms - now)),
    );
    bot.times = waitMs === 0 ? [...times, now] : times;
    bot.webhooks.add(row.name);
    this.bots.set(credentials.url, bot);
    return waitMs;
  }
}
