import { Buffer } from 'node:buffer';
import { CenterError } from '@conclave/center-api';
import { Injectable } from '@nestjs/common';
import { type JSONWebKeySet } from 'jose';
import { LRUCache } from 'lru-cache';
import { type ServerMetadata } from 'openid-client';
import { invalid } from '../../identity/users/user-input.js';
import { CenterClock, ProviderNetwork } from '../../platform/runtime/runtime.js';
import { after } from '../../platform/runtime/timing.js';

const timeoutMs = 10_000;
const responseBytesMax = 1024 * 1024;
/** Long enough that anonymous requests cannot flood an issuer, and short enough that its key changes need no handling. */
const reuseMs = 1_000;

/** The center's requests to the issuers that root has configured. */
@Injectable()
export class Issuers {
  private readonly documents = new LRUCache<string, { until: number; readonly result: Promise<object> }>({
    max: 100,
  });

  constructor(
    private readonly network: ProviderNetwork,
    private readonly clock: CenterClock,
  ) {}

  /** @throws CenterError (rejects) */
  async metadata(issuer: string): Promise<ServerMetadata> {
    const url = `${issuer.replace(/\/$/, '')}/.well-known/openid-configuration`;
    const metadata = (await this.document(url)) as ServerMetadata;
    if (metadata.issuer === issuer && typeof metadata.jwks_uri === 'string') return metadata;
    const message =
      metadata.issuer === issuer || typeof metadata.issuer !== 'string'
        ? `${url} is not an OpenID Connect discovery document; check the issuer URL`
        : `the provider's issuer is '${metadata.issuer.slice(0, 200)}', not '${issuer}'; configure exactly that value`;
    throw new CenterError({ code: 'invalid', field: 'issuer', message });
  }

  /** The metadata of an issuer that root has just entered. @throws CenterError `invalid` (rejects) */
  checked(issuer: string): Promise<ServerMetadata> {
    return this.metadata(issuer).catch(({ message }: CenterError) => {
      throw invalid('issuer', message);
    });
  }

  /** @throws CenterError (rejects) */
  async keys(issuer: string): Promise<JSONWebKeySet> {
    return (await this.document((await this.metadata(issuer)).jwks_uri ?? '')) as JSONWebKeySet;
  }

  /** Limits time and size, and follows no redirect. @throws CenterError (rejects) */
  async fetch(url: string, init: RequestInit = {}): Promise<Response> {
    checkProviderUrl(url);
    const abort = new AbortController();
    const limit = after(this.clock, timeoutMs).subscribe(() =>
      abort.abort(new Error('no response within 10 s')),
    );
    try {
      const response = await this.network.fetch(url, { ...init, redirect: 'manual', signal: abort.signal });
      if (response.status >= 500) throw new Error(`HTTP ${response.status}`);
      return new Response(await bodyOf(response), response);
    } catch (cause) {
      abort.abort();
      throw unreachable(url, cause);
    } finally {
      limit.unsubscribe();
    }
  }

  private document(url: string): Promise<object> {
    const known = this.documents.get(url);
    const left = (known?.until ?? 0) - this.clock.wall();
    // More than `reuseMs` is left after the clock was set back.
    if (known !== undefined && (left === Infinity || (left > 0 && left <= reuseMs))) return known.result;
    const result: Promise<object> = this.load(url).finally(() => (entry.until = this.clock.wall() + reuseMs));
    const entry = { until: Infinity, result };
    this.documents.set(url, entry);
    return result;
  }

  private async load(url: string): Promise<object> {
    const response = await this.fetch(url, { headers: { accept: 'application/json' } });
    const body: unknown = await response.json().catch(() => undefined);
    if (response.ok && typeof body === 'object' && body !== null) return body;
    const message = `${url} responded with ${response.ok ? 'no JSON object' : `HTTP ${response.status}`}; check the issuer URL`;
    throw new CenterError({ code: 'invalid', field: 'issuer', message });
  }
}

/** @throws CenterError `invalid` unless the URL protects what is sent to it. */
export function checkProviderUrl(text: string): void {
  const url = URL.canParse(text) ? new URL(text) : undefined;
  const isLoopback = /^(?:localhost|127(?:\.\d+){3}|\[::1\])$/.test(url?.hostname ?? '');
  const isProtected = url?.protocol === 'https:' || (url?.protocol === 'http:' && isLoopback);
  if (isProtected && url.username === '' && url.password === '') return;
  const message =
    "a provider's URLs must begin with https:// and contain no credentials; check the issuer URL";
  throw new CenterError({ code: 'invalid', field: 'issuer', message });
}

async function bodyOf({ body }: Response): Promise<Buffer<ArrayBuffer> | null> {
  if (body === null) return null;
  const chunks: Uint8Array[] = [];
  let bytes = 0;
  for await (const chunk of body as AsyncIterable<Uint8Array>) {
    bytes += chunk.length;
    if (bytes > responseBytesMax) throw new Error('the response exceeds 1 MiB');
    chunks.push(chunk);
  }
  return Buffer.concat(chunks);
}

function unreachable(url: string, cause: unknown): CenterError {
  const error = cause as Error;
  const { code, message: text } = (error.cause ?? error) as NodeJS.ErrnoException;
  const remedy = /CERT|SIGNATURE/.test(code ?? '')
    ? "for a private CA, set NODE_EXTRA_CA_CERTS in the config center's environment"
    : /^proxy-/.test(code ?? '')
      ? "check the config center's proxy setting, and that the proxy allows this host"
      : 'check that it is running and reachable from there, and retry';
  const message = `the config center cannot reach the provider at ${new URL(url).origin} (${code ?? text}); ${remedy}`;
  return new CenterError({ code: 'unavailable', message }, { cause });
}
