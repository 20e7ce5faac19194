import { X509Certificate } from 'node:crypto';
import { isIP } from 'node:net';
import { type TlsCertificate } from '@conclave/grpc';
import { type TlsOptions } from '../options/server-options.js';

/** Returns a check for the names in a verified certificate; undefined when every name is allowed. */
export function nameCheck({
  allowedCommonNames,
  allowedHostNames,
}: Pick<TlsOptions, 'allowedCommonNames' | 'allowedHostNames'>):
  | ((certificate: TlsCertificate) => boolean)
  | undefined {
  if (allowedCommonNames.length > 0) return ({ commonName }) => allowedCommonNames.includes(commonName);
  if (allowedHostNames.length === 0) return undefined;
  return ({ raw }) => {
    const certificate = new X509Certificate(raw);
    return allowedHostNames.some((name) => isValidFor(certificate, name));
  };
}

/** Checks only the alternative names, because the common name is no host name (RFC 9525 section 2). */
function isValidFor(certificate: X509Certificate, name: string): boolean {
  if (isIP(name) !== 0) return certificate.checkIP(name) !== undefined;
  return certificate.checkHost(name, { subject: 'never', partialWildcards: false }) !== undefined;
}
