import { X509Certificate } from 'node:crypto';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { hostname } from 'node:os';
import { dirname } from 'node:path';
import { type Logger } from '../engine/platform/logger.js';
import { type ServerOptions } from '../options/server-options.js';

const dayMs = 24 * 60 * 60 * 1000;
/** A certificate that expires within this time is replaced at the start. */
const renewalMs = 30 * dayMs;

/**
 * Makes a certificate for the client port if `--auto-tls` is set and the user gave none. The member signs it
 * itself and keeps it, so that clients can be configured to trust it.
 */
export async function ensureOwnCertificate(options: ServerOptions, logger: Logger): Promise<void> {
  const { tls, autoTls, certFile: given, listenClientUrls, advertiseClientUrls } = options;
  if (!autoTls || given !== '' || tls === undefined) return;
  const urls = [...listenClientUrls, ...advertiseClientUrls].map(({ host }) => host);
  const needed = [...new Set([...urls, 'localhost', '127.0.0.1', '::1'])].filter(isName);
  if (isUsable(tls.certFile, needed, Date.now())) return;
  // A container has another host name after each upgrade. That is no reason to replace what clients trust.
  const hosts = [...new Set([...needed, hostname()])];
  const { selfSigned } = await import('./certificate-authority.js');
  const validity = { from: new Date(), days: 365 * options.selfSignedCertValidity };
  const request = { commonName: hosts[0] ?? 'localhost', hosts, uses: ['server'] } as const;
  const { cert, key } = await selfSigned(request, validity);
  mkdirSync(dirname(tls.certFile), { recursive: true, mode: 0o700 });
  writeFileSync(tls.keyFile, key, { mode: 0o600 });
  writeFileSync(tls.certFile, cert);
  logger.info('created a self-signed certificate for the client port; configure clients to trust it', {
    path: tls.certFile,
    hosts: hosts.join(', '),
  });
}

/** False for the addresses that mean "all interfaces", because they do not name this machine. */
function isName(host: string): boolean {
  return host !== '' && host !== '0.0.0.0' && host !== '::';
}

function isUsable(path: string, hosts: readonly string[], now: number): boolean {
  try {
    const certificate = new X509Certificate(readFileSync(path));
    const covers = hosts.every((host) => certificate.checkHost(host) ?? certificate.checkIP(host));
    return covers && Date.parse(certificate.validTo) - now > renewalMs;
  } catch {
    return false;
  }
}
