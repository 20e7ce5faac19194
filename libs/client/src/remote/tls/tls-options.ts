import { Buffer } from 'node:buffer';
import { createSecureContext } from 'node:tls';
import { type Duration } from '../../base/duration.js';
import { InvalidArgumentError } from '../../base/errors.js';
import { type TlsOptions } from '../../base/transport.js';

/**
 * Certificates in PEM files, for endpoints that start with `https://` or have no scheme. The files are reloaded for
 * each new connection and every `reloadEvery`. New connections use the new certificates. If the files become invalid,
 * the client warns and keeps the last valid certificates.
 */
export interface TlsFiles {
  /** The CAs to trust. Default: from `CONCLAVE_URL`, or else system CAs. */
  readonly caFile?: string;
  /** The client certificate. Default: none. */
  readonly certFile?: string;
  /** The client private key. Default: none. */
  readonly keyFile?: string;
  /** The expected name in the server certificate. Default: the endpoint's host. */
  readonly serverName?: string;
  /** How often the files are reloaded. Default: 1 minute. */
  readonly reloadEvery?: Duration;
}

const fileOptions = ['caFile', 'certFile', 'keyFile'] as const;
const pemOptions = ['ca', 'cert', 'key'] as const;

export function areFiles(tls: TlsOptions | TlsFiles): tls is TlsFiles {
  return fileOptions.some((name) => name in tls) || 'reloadEvery' in tls;
}

/**
 * @throws InvalidArgumentError for options that exclude each other, and for certificates and keys that cannot
 * be used.
 */
export function checkTls(tls: TlsOptions | TlsFiles): void {
  const given: Partial<Record<(typeof fileOptions)[number] | (typeof pemOptions)[number], unknown>> = tls;
  const wrong: string[] = [];
  const isMixed = areFiles(tls) && pemOptions.some((name) => given[name] !== undefined);
  if (isMixed) wrong.push('pass either files (caFile, certFile, keyFile) or their content (ca, cert, key)');
  const [cert, key] = areFiles(tls) ? (['certFile', 'keyFile'] as const) : (['cert', 'key'] as const);
  if ((given[cert] === undefined) !== (given[key] === undefined))
    wrong.push(`${cert} and ${key}: pass both or neither`);
  if (wrong.length === 0 && !areFiles(tls)) {
    const fault = faultOf(tls);
    if (fault !== undefined) wrong.push(fault);
  }
  if (wrong.length > 0) throw new InvalidArgumentError(`tls: ${wrong.join('; ')}`);
}

/** Explains why certificates and key cannot be used; undefined when they can. */
export function faultOf({ ca, cert, key }: TlsOptions): string | undefined {
  const faults: string[] = [];
  for (const [name, pem] of Object.entries({ ca, cert })) {
    if (pem !== undefined && !Buffer.from(pem).includes('-----BEGIN '))
      faults.push(`${name} is not in PEM format`);
  }
  if (faults.length > 0) return faults.join('; ');
  try {
    createSecureContext({
      ...(ca === undefined ? {} : { ca: Buffer.from(ca) }),
      ...(cert === undefined ? {} : { cert: Buffer.from(cert) }),
      ...(key === undefined ? {} : { key: Buffer.from(key) }),
    });
    return undefined;
  } catch (error) {
    return error instanceof Error ? error.message : String(error);
  }
}
