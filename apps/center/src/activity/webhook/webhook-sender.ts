import { Buffer } from 'node:buffer';
import { type IncomingMessage } from 'node:http';
import { type WebhookAttempt } from '@conclave/center-api';
import { Injectable } from '@nestjs/common';
import { blockedAddress, OutgoingRequests } from '../../platform/outgoing/outgoing-requests.js';
import { CenterClock } from '../../platform/runtime/runtime.js';
import { after } from '../../platform/runtime/timing.js';
import { CredentialCipher } from './credential-cipher.js';
import { parseRetryAfter } from './retry-policy.js';
import { type Message, requestOf, unexpectedResponse, type WebhookRequest } from './webhook-formats.js';
import { isEncrypted, type WebhookRow } from './webhook-rows.js';
import { urlProblem } from './webhook-url.js';

type Result = Omit<WebhookAttempt, 'at'>;

/** From the start of the request to the response headers, or to the end of a body that is read. */
const timeoutMs = 10_000;
const responseBytesMax = 16_384;

/** The only code that sends to receivers. */
@Injectable()
export class WebhookSender {
  constructor(
    private readonly clock: CenterClock,
    private readonly cipher: CredentialCipher,
    private readonly outgoing: OutgoingRequests,
  ) {}

  /** Makes one attempt. */
  async send(row: WebhookRow, message: Message, signal?: AbortSignal): Promise<WebhookAttempt> {
    const credentials = isEncrypted(row) ? await this.cipher.decrypt(row) : row;
    const at = this.clock.wall();
    if (typeof credentials === 'string') return { at, delivered: false, error: credentials };
    // The row may have been written to the store directly.
    if (urlProblem(credentials.url) !== undefined) return { at, delivered: false, error: blockedAddress };
    const request = requestOf(isEncrypted(row) ? row.kind : 'generic', credentials, message, at);
    return { at, ...(await this.post(request, signal)) };
  }

  /** The network I/O, which simulations replace. It follows no redirect, so credentials reach no other host. */
  async post({ url, headers, body, rejectionIn }: WebhookRequest, stop?: AbortSignal): Promise<Result> {
    const end = new AbortController();
    const timer = after(this.clock, timeoutMs).subscribe(() => end.abort());
    const signal = stop === undefined ? end.signal : AbortSignal.any([stop, end.signal]);
    try {
      const response = await this.outgoing.send(new URL(url), { method: 'POST', headers, body, signal });
      return await resultOf(response, rejectionIn, this.clock.wall());
    } catch (error) {
      // Only the code is kept, because a message can quote the receiver's certificate.
      const { code = 'EPROTO' } = error as NodeJS.ErrnoException;
      return { delivered: false, error: end.signal.aborted ? 'timeout' : code };
    } finally {
      timer.unsubscribe();
      end.abort();
    }
  }
}

async function resultOf(
  response: IncomingMessage,
  rejectionIn: WebhookRequest['rejectionIn'],
  now: number,
): Promise<Result> {
  const { statusCode: status = 0, headers } = response;
  const retryAfterMs = parseRetryAfter(headers['retry-after'], now);
  const failure = { delivered: false, status, ...(retryAfterMs === undefined ? {} : { retryAfterMs }) };
  if (status < 200 || status >= 300) return failure;
  if (rejectionIn === undefined) return { delivered: true, status };
  let body = Buffer.alloc(0);
  for await (const chunk of response as AsyncIterable<Buffer>) {
    body = Buffer.concat([body, chunk]);
    if (body.length > responseBytesMax) return { ...failure, ...unexpectedResponse };
  }
  const rejection = rejectionIn(body.toString());
  return rejection === undefined ? { delivered: true, status } : { ...failure, ...rejection };
}
