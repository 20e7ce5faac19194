import { X509Certificate } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { rootCertificates } from 'node:tls';
import { certificatesIn } from '@conclave/config-model';
import { type CenterOptions } from '../../platform/runtime/center-options.js';

/**
 * The CA certificates (PEM) that a client must trust to reach the store: none for a public CA, and undefined if no
 * file contains the root of the member's certificate. The files are read each time, because they can be renewed.
 */
export async function findCa(
  { certFile, caFiles }: NonNullable<CenterOptions['certificates']>,
  publicRoots = rootCertificates,
): Promise<readonly string[] | undefined> {
  const trusted = (await Promise.all(caFiles.map(readCertificates))).flat();
  if (certFile === undefined) return trusted;
  const own = await readCertificates(certFile);
  const candidates = [...own, ...trusted].map((pem) => new X509Certificate(pem));
  const chain = candidates.slice(0, 1);
  // The loop also visits the issuers that it appends.
  for (const certificate of chain)
    chain.push(...candidates.filter((other) => !chain.includes(other) && isIssuedBy(certificate, other)));
  const roots = publicRoots.map((pem) => new X509Certificate(pem));
  if (chain.some((certificate) => roots.some((root) => isIssuedBy(certificate, root)))) return [];
  const found = chain.filter((each) => each.subject === each.issuer && each.verify(each.publicKey));
  return found.length === 0 ? undefined : [...new Set(found.map(String))];
}

async function readCertificates(file: string): Promise<string[]> {
  return certificatesIn(await readFile(file, 'utf8'));
}

/** The signature decides, because two CAs can have the same name. */
function isIssuedBy(certificate: X509Certificate, issuer: X509Certificate): boolean {
  return certificate.checkIssued(issuer) && certificate.verify(issuer.publicKey);
}
