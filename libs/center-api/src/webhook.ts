import { type Actor } from '@conclave/config-model';
import { type VerdictState } from './verdict.js';

/** The events that a webhook can subscribe to. */
export const webhookEvents = [
  'release.published',
  'release.rolled_back',
  'release.failed',
  'release.concluded',
  'rollout.promoted',
  'rollout.aborted',
  'approval.requested',
  'approval.granted',
  'approval.rejected',
  'approval.withdrawn',
  'job.unhealthy',
  'job.recovered',
] as const;

export type WebhookEvent = (typeof webhookEvents)[number];

/** `generic` sends a signed {@link WebhookPayload}. The others send a text message to that chat service. */
export const webhookKinds = ['generic', 'slack', 'teams', 'dingtalk', 'feishu', 'wecom'] as const;

export type WebhookKind = (typeof webhookKinds)[number];

export type ChatKind = Exclude<WebhookKind, 'generic'>;

/** Three services have private deployments and regional hosts, so only the path identifies them. */
const chatUrls: readonly (readonly [ChatKind, RegExp])[] = [
  ['feishu', /^[^?]*\/open-apis\/bot\/v2\/hook\/./],
  ['dingtalk', /^[^?]*\/robot\/send\?(?:.*&)?access_token=/],
  ['wecom', /^[^?]*\/cgi-bin\/webhook\/send\?(?:.*&)?key=/],
  ['slack', /^hooks\.slack(?:-gov)?\.com\/services\//],
  ['teams', /^[^/]+\.webhook\.office\.com\//],
];
const workflowUrl = /^[^/]+\.(?:api\.powerplatform|logic\.azure)\.com\/[^?]*\/triggers\/manual\//;

/**
 * The chat service that a URL belongs to. It is not certain for a Teams workflow, because flows that expect other
 * messages have the same URLs.
 */
export function chatServiceOf(
  url: string,
): { readonly kind: ChatKind; readonly isCertain: boolean } | undefined {
  let text: string;
  try {
    const { hostname, pathname, search } = new URL(url);
    text = hostname + pathname + search;
  } catch {
    return undefined;
  }
  const kind = chatUrls.find(([, pattern]) => pattern.test(text))?.[0];
  if (kind !== undefined) return { kind, isCertain: true };
  return workflowUrl.test(text) ? { kind: 'teams', isCertain: false } : undefined;
}

/** True for the services whose bots issue a signing secret. */
export function acceptsSigningSecret(kind: WebhookKind): boolean {
  return kind === 'dingtalk' || kind === 'feishu';
}

/** An event must match all three lists. An empty list matches everything. */
export interface WebhookFilter {
  readonly envs: readonly string[];
  readonly apps: readonly string[];
  readonly events: readonly WebhookEvent[];
}

export interface CreateWebhook extends Partial<WebhookFilter> {
  readonly name: string;
  /** The receiver's `http` or `https` URL. */
  readonly url: string;
  /** Default: the chat service that the URL certainly belongs to, or `generic`. Chat kinds need the master keyring. */
  readonly kind?: WebhookKind;
  /** The secret of a DingTalk or Feishu bot that requires signatures. */
  readonly signingSecret?: string;
  /** The value of the `Authorization` header, such as `Bearer TOKEN`. It needs the master keyring. */
  readonly authorization?: string;
}

/** The result of one request to a receiver. It never contains the response body. */
export interface WebhookAttempt {
  /** Milliseconds since the Unix epoch. */
  readonly at: number;
  /** True for a 2xx response, unless a chat service reports an error in it. */
  readonly delivered: boolean;
  /** The HTTP status, if the receiver responded. */
  readonly status?: number;
  /**
   * `timeout`, `blocked-address`, `no-master-key`, `unreadable-credentials`, `unexpected-response`, a system
   * error code such as `ECONNREFUSED`, or a failure of the proxy such as `proxy-http-407` or `proxy-ECONNREFUSED`.
   */
  readonly error?: string;
  /** The error code that a chat service returned in a 2xx response. */
  readonly serviceCode?: number;
  /** The delay that a failed response requested with `Retry-After`, at most one hour. */
  readonly retryAfterMs?: number;
}

/** The codes of an attempt, such as `HTTP 200, code 310000`. */
export function attemptResult({ status, serviceCode, error }: Partial<WebhookAttempt> = {}): string {
  return [
    ...(status === undefined ? [] : [`HTTP ${status}`]),
    ...(serviceCode === undefined ? [] : [`code ${serviceCode}`]),
    ...(error === undefined ? [] : [error]),
  ].join(', ');
}

/** The undelivered events of a webhook, including the one that is being retried. */
export interface WaitingEvents {
  readonly count: number;
  /** True if the center has stopped counting, so that more may be waiting. */
  readonly hasMore: boolean;
}

export interface WebhookDelivery {
  /** `idle`: no event yet. `retrying`: later events wait. `failed`: the last event was dropped. */
  readonly state: 'idle' | 'ok' | 'retrying' | 'failed';
  /** The number of delivered events, without tests. */
  readonly delivered: number;
  /** The number of events that were dropped after their last retry, or because of a 410 response. */
  readonly dropped: number;
  readonly lastAttempt?: WebhookAttempt;
  /** Set while the state is `retrying`. Milliseconds since the Unix epoch. */
  readonly nextAttemptAt?: number;
  /** Set while the state is `retrying`. */
  readonly waiting?: WaitingEvents;
  /** True after a 410 response: the state is `failed`, and all events are dropped until a test succeeds. */
  readonly isStopped?: boolean;
}

export interface Webhook extends WebhookFilter {
  readonly name: string;
  /** Only the origin, if `kind` or `suggestedKind` is set. */
  readonly url: string;
  /** Set if the credentials are encrypted. A webhook without it is `generic`. */
  readonly kind?: WebhookKind;
  /** Set if the webhook is `generic`, although its URL looks like that of this chat service. */
  readonly suggestedKind?: ChatKind;
  readonly hasAuthorization?: boolean;
  /** Milliseconds since the Unix epoch. */
  readonly createdAt: number;
  readonly delivery: WebhookDelivery;
}

export interface CreatedWebhook extends Webhook {
  /** The Standard Webhooks signing secret, `whsec_…`. No other response contains it. Empty for a chat service. */
  readonly secret: string;
}

/** The JSON body that a `generic` receiver gets. Later versions may add types and fields. */
export interface WebhookPayload {
  readonly type: WebhookEvent | 'webhook.test';
  /** When the event occurred, in ISO 8601. */
  readonly timestamp: string;
  readonly data: {
    readonly by: Actor;
    /** Absent in a test, and for a job in the global scope. */
    readonly env?: string;
    /** Only those of the webhook's apps. `release` is set for releases and rollbacks. */
    readonly namespaces: readonly {
      readonly app: string;
      readonly namespace: string;
      readonly release?: string;
    }[];
    /** For releases and rollbacks: the other namespaces of the webhook's apps whose inherited values change. */
    readonly affected?: readonly { readonly app: string; readonly namespace: string }[];
    readonly verdict?: VerdictState;
    readonly rolloutId?: string;
    /** The reason code of an aborted rollout or of a rollback that did not happen, or the problem of an unhealthy job. */
    readonly reason?: string;
    readonly approvalId?: string;
    /** The first of `count` scheduled jobs with this event. `app` is absent for a wider scope. */
    readonly job?: { readonly name: string; readonly app?: string; readonly count: number };
  };
}

interface Requests {
  get<T>(path: string): Promise<T>;
  send<T>(method: string, path: string, body: unknown): Promise<T>;
}

/** Webhooks. All calls require the root role. */
export class WebhookClient {
  constructor(private readonly requests: Requests) {}

  /** All webhooks with their delivery state, sorted by name. */
  list(): Promise<readonly Webhook[]> {
    return this.requests.get('/webhooks');
  }

  /** Subscribes to events from now on. Store the returned secret, because it is not shown again. */
  create(webhook: CreateWebhook): Promise<CreatedWebhook> {
    return this.requests.send('POST', '/webhooks', webhook);
  }

  /** Sends one `webhook.test` message. If it is delivered, a waiting event is retried immediately. */
  test(name: string): Promise<WebhookAttempt> {
    return this.requests.send('POST', `/webhooks/${encodeURIComponent(name)}/test`, {});
  }

  /** Events that are still waiting are not delivered. */
  delete(name: string): Promise<void> {
    return this.requests.send('DELETE', `/webhooks/${encodeURIComponent(name)}`, {});
  }
}
