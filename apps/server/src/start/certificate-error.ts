import { type Buffer } from 'node:buffer';
import { createPrivateKey, X509Certificate } from 'node:crypto';
import { createSecureContext } from 'node:tls';
import { expiryTimesIn } from './certificate-expiry.js';

/** The certificate files of a port cannot be used for TLS. The message names the faulty file. */
export class CertificateError extends Error {
  override readonly name = 'CertificateError';
}

/** A file with its path, for messages. */
export interface NamedFile {
  readonly path: string;
  readonly content: Buffer;
}

const certificateLabel = /-----BEGIN (X509 |TRUSTED )?CERTIFICATE-----/;

/** @throws CertificateError when a certificate and a key cannot be used together. */
export function checkKeyPair(cert: NamedFile, key: NamedFile): void {
  try {
    createSecureContext({ cert: cert.content, key: key.content });
    // OpenSSL accepts a key of another type than the certificate's, and then fails every handshake.
    if (!new X509Certificate(cert.content).checkPrivateKey(createPrivateKey(key.content)))
      throw new Error('the key types differ');
  } catch (error) {
    throw new CertificateError(problemOf(cert, key), { cause: error });
  }
}

/**
 * @throws CertificateError when the file has no certificate. OpenSSL would accept it, and then trust no
 * authority.
 */
export function checkAuthorities({ path, content }: NamedFile): void {
  if (!certificateLabel.test(content.toString('latin1')))
    throw new CertificateError(`${path} contains no CA certificate in PEM format`);
}

function problemOf(cert: NamedFile, key: NamedFile): string {
  if (!isReadable(() => new X509Certificate(cert.content)))
    return `${cert.path} contains no certificate in PEM format`;
  if (expiryTimesIn(cert.content).includes(undefined))
    return `${cert.path} contains a truncated or damaged certificate`;
  if (key.content.includes('ENCRYPTED')) {
    return `the key ${key.path} is encrypted; \`openssl pkey -in ${key.path} -out FILE\` writes it without a passphrase`;
  }
  if (!isReadable(() => createPrivateKey(key.content)))
    return `${key.path} contains no private key in PEM format`;
  return `the key ${key.path} does not match the certificate ${cert.path}`;
}

function isReadable(read: () => unknown): boolean {
  try {
    read();
    return true;
  } catch {
    return false;
  }
}
