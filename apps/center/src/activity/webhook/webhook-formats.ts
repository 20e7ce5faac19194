import { createHmac } from 'node:crypto';
import {
  type ChatKind,
  chatServiceOf,
  type WebhookAttempt,
  type WebhookKind,
  type WebhookPayload,
} from '@conclave/center-api';
import { chatLines } from './chat-text.js';
import { signatureHeaders } from './signature.js';
import { type Credentials } from './webhook-rows.js';

export interface Message {
  /** The same for every attempt, so that receivers can ignore duplicates. */
  readonly id: string;
  readonly payload: WebhookPayload;
}

/** Only codes, because a service's error message can quote the URL's token. */
type Rejection = Pick<WebhookAttempt, 'error' | 'serviceCode'>;

export interface WebhookRequest {
  readonly url: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body: string;
  /** Finds an error in the body of a 2xx response. Without it, the body is not read. */
  readonly rejectionIn?: ((body: string) => Rejection | undefined) | undefined;
}

type Format = (credentials: Credentials, message: Message, now: number) => WebhookRequest;

export const unexpectedResponse: Rejection = { error: 'unexpected-response' };

const generic: Format = ({ url, secret }, { id, payload }, now) => {
  const body = JSON.stringify(payload);
  return { url, body, headers: signatureHeaders(secret, { id, body }, now) };
};

/** The channel shows the block, and notifications show `text`. */
const slack: Format = ({ url }, { payload }) => {
  const text = textOf(payload);
  const blocks = [{ type: 'section', text: { type: 'plain_text', text, emoji: false } }];
  return { url, body: JSON.stringify({ text, mrkdwn: false, blocks }) };
};

/** A `TextBlock` would render Markdown, and a `TextRun` does not. */
const teams: Format = ({ url }, { payload }) => {
  const body = chatLines(payload).map((text, at) => ({
    type: 'RichTextBlock',
    spacing: 'none',
    inlines: [{ type: 'TextRun', text, weight: at === 0 ? 'bolder' : 'default' }],
  }));
  const $schema = 'http://adaptivecards.io/schemas/adaptive-card.json';
  const content = { $schema, type: 'AdaptiveCard', version: '1.2', body };
  const attachments = [{ contentType: 'application/vnd.microsoft.card.adaptive', contentUrl: null, content }];
  return { url, body: JSON.stringify({ type: 'message', attachments }) };
};

const wecom: Format = ({ url }, { payload }) => ({
  url,
  body: JSON.stringify({ msgtype: 'text', text: { content: textOf(payload) } }),
});

/** Its text messages have the same fields as WeCom's. */
const dingtalk: Format = (credentials, message, now) => {
  const { secret } = credentials;
  const url = new URL(credentials.url);
  if (secret !== '') {
    const timestamp = String(Math.floor(now));
    url.searchParams.set('timestamp', timestamp);
    url.searchParams.set('sign', hmac(secret, `${timestamp}\n${secret}`));
  }
  return { ...wecom(credentials, message, now), url: url.href };
};

/** Unlike DingTalk, it counts seconds, and uses the timestamp and secret as the key for an empty input. */
const feishu: Format = ({ url, secret }, { payload }, now) => {
  const timestamp = String(Math.floor(now / 1_000));
  const signature = secret === '' ? {} : { timestamp, sign: hmac(`${timestamp}\n${secret}`, '') };
  return {
    url,
    body: JSON.stringify({ ...signature, msg_type: 'text', content: { text: textOf(payload) } }),
  };
};

const formats: Readonly<Record<WebhookKind, Format>> = { generic, slack, teams, dingtalk, feishu, wecom };

/** Slack reports every error with an HTTP status. */
const rejections: Readonly<Record<ChatKind, WebhookRequest['rejectionIn']>> = {
  slack: undefined,
  teams: connectorRejection,
  dingtalk: (body) => codeRejection(body, 'errcode'),
  feishu: (body) => codeRejection(body, 'code', 'StatusCode'),
  wecom: (body) => codeRejection(body, 'errcode'),
};

/** A webhook keeps its body at another service's URL, but that service's error code is still a failure. */
function rejectionFinderOf(kind: WebhookKind, url: string): WebhookRequest['rejectionIn'] {
  const own = kind === 'generic' ? undefined : rejections[kind];
  const service = chatServiceOf(url);
  const other = service?.isCertain === true && service.kind !== kind ? rejections[service.kind] : undefined;
  if (other === undefined) return own;
  return (body) => {
    const rejection = other(body);
    // The receiver may be a relay, which responds in its own way.
    return rejection?.serviceCode === undefined ? own?.(body) : rejection;
  };
}

/** @param now the time of this attempt, in milliseconds since the Unix epoch. */
export function requestOf(
  kind: WebhookKind,
  credentials: Credentials,
  message: Message,
  now: number,
): WebhookRequest {
  const request = formats[kind](credentials, message, now);
  const { authorization } = credentials;
  const headers = {
    'content-type': kind === 'generic' ? 'application/json' : 'application/json; charset=utf-8',
    'user-agent': 'conclave-webhooks',
    ...request.headers,
    ...(authorization === undefined ? {} : { authorization }),
  };
  return { ...request, headers, rejectionIn: rejectionFinderOf(kind, credentials.url) };
}

function textOf(payload: WebhookPayload): string {
  return chatLines(payload).join('\n');
}

function hmac(key: string, input: string): string {
  return createHmac('sha256', key).update(input).digest('base64');
}

/** Success needs an explicit 0 in the first field that exists, so a proxy's page is not a delivery. */
function codeRejection(body: string, ...fields: readonly string[]): Rejection | undefined {
  try {
    const response = JSON.parse(body) as Readonly<Record<string, unknown>>;
    const code = fields.map((field) => response[field]).find((value) => value !== undefined);
    if (code === 0) return undefined;
    return Number.isSafeInteger(code) ? { serviceCode: code as number } : unexpectedResponse;
  } catch {
    return unexpectedResponse;
  }
}

/** A Teams connector reports throttling as text in a 200. A workflow's response depends on its author. */
function connectorRejection(body: string): Rejection | undefined {
  const code = /endpoint returned HTTP error (\d{3})/.exec(body)?.[1];
  return code === undefined ? undefined : { serviceCode: Number(code) };
}
