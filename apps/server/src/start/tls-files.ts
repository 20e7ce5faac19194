import { type Buffer } from 'node:buffer';
import { readFileSync } from 'node:fs';
import { type TlsOptions } from '../options/server-options.js';
import { checkAuthorities, checkKeyPair, type NamedFile } from './certificate-error.js';
import { expiryTimesIn } from './certificate-expiry.js';

/** The certificate files of a port. */
export interface TlsFiles {
  readonly pem: { readonly cert: Buffer; readonly key: Buffer; readonly ca?: Buffer };
  /** The earliest expiry in each file, in seconds since the Unix epoch. */
  readonly certExpiry: number | undefined;
  readonly caExpiry: number | undefined;
  /** False when a certificate in the CA file cannot be parsed. */
  readonly isCaComplete: boolean;
}

/**
 * Reads the certificate files of a port.
 *
 * @throws CertificateError when they cannot be used for TLS, also while certificates are being replaced and one
 * file is newer than the other; the system's error when one cannot be read.
 */
export function readTlsFiles({ certFile, keyFile, trustedCaFile }: TlsOptions): TlsFiles {
  const [cert, key] = [readNamed(certFile), readNamed(keyFile)];
  checkKeyPair(cert, key);
  const ca = trustedCaFile === '' ? undefined : readNamed(trustedCaFile);
  if (ca !== undefined) checkAuthorities(ca);
  const caTimes = ca === undefined ? [] : expiryTimesIn(ca.content);
  return {
    pem: { cert: cert.content, key: key.content, ...(ca === undefined ? {} : { ca: ca.content }) },
    certExpiry: earliest(expiryTimesIn(cert.content)),
    caExpiry: earliest(caTimes),
    isCaComplete: !caTimes.includes(undefined),
  };
}

function earliest(times: readonly (number | undefined)[]): number | undefined {
  const known = times.filter((time) => time !== undefined);
  return known.length === 0 ? undefined : Math.min(...known);
}

function readNamed(path: string): NamedFile {
  return { path, content: readFileSync(path) };
}
