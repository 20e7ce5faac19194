import { type KeyObject, X509Certificate } from 'node:crypto';
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { isIP } from 'node:net';
import { join } from 'node:path';
import { textOf } from './cluster-folder.js';
import { InitError } from './init-error.js';
import { parsePem, type PemContents } from './pem.js';

const serverAuth = '1.3.6.1.5.5.7.3.1';
const fileBytesMax = 1 << 20;

export interface ExternalCertificate {
  /** From the server certificate to the root CA. */
  readonly chain: readonly X509Certificate[];
  readonly key: KeyObject;
}

/** The files from the operator's CA. They are matched by content, because every CA names them differently. */
export class ExternalCertificates {
  /** The latest expiry is first, so a renewed certificate takes precedence. */
  private readonly certificates: readonly X509Certificate[];
  private readonly keys: readonly KeyObject[];
  private readonly ignored: readonly string[];

  constructor(
    private readonly folder: string,
    private readonly now: number,
  ) {
    if (statSync(folder, { throwIfNoEntry: false })?.isDirectory() !== true)
      throw new InitError(
        `${folder} is not a folder`,
        'pass --certs a folder with the certificates, their keys and the CA chain',
      );
    const files = readdirSync(folder).map((name) => ({ name, ...readContents(join(folder, name)) }));
    this.ignored = files
      .filter(({ keys, certificates }) => keys.length + certificates.length === 0)
      .map(({ name }) => name);
    this.keys = files.flatMap(({ keys }) => keys);
    this.certificates = files
      .flatMap(({ certificates }) => certificates)
      .sort((a, b) => Date.parse(b.validTo) - Date.parse(a.validTo));
  }

  /** @throws InitError unless a usable certificate covers all of these hosts. */
  find(hosts: readonly string[]): ExternalCertificate {
    const names = hosts.join(' and ');
    const results = this.certificates
      .filter((certificate) => hosts.every((host) => covers(certificate, host)))
      .map((certificate) => this.complete(certificate, `the certificate for ${names} in ${this.folder}`));
    const result =
      results.find((each) => !(each instanceof InitError)) ??
      results[0] ??
      new InitError(
        `no certificate in ${this.folder} has ${names} among its subject alternative names`,
        'add one in PEM or DER format',
      );
    if (!(result instanceof InitError)) return result;
    if (this.ignored.length > 0)
      result.message += ` (ignored ${this.ignored.join(', ')}: subfolders are not read, and .pfx or .p7b files need conversion with \`openssl pkcs12\` or \`openssl pkcs7\`)`;
    throw result;
  }

  private complete(leaf: X509Certificate, subject: string): ExternalCertificate | InitError {
    if (!this.isCurrent(leaf))
      return new InitError(
        `${subject} is valid only from ${leaf.validFrom} to ${leaf.validTo}`,
        'request a new one',
      );
    if (leaf.keyUsage?.includes(serverAuth) === false)
      return new InitError(
        `${subject} lacks the extended key usage serverAuth`,
        'request a server certificate',
      );
    const key = this.keys.find((each) => leaf.checkPrivateKey(each));
    if (key === undefined)
      return new InitError(`${subject} has no matching private key`, 'add the key in PEM format');
    const chain = this.extend([leaf]);
    if (chain === undefined)
      return new InitError(
        `${subject} has no chain to a root CA`,
        'add the unexpired intermediate and root CA certificates',
      );
    return { chain, key };
  }

  /** Tries every issuer, because a cross-signed CA has several certificates. */
  private extend(chain: readonly X509Certificate[]): readonly X509Certificate[] | undefined {
    const last = chain.at(-1)!;
    if (last.subject === last.issuer && last.verify(last.publicKey)) return chain;
    for (const issuer of this.certificates) {
      if (!issuer.ca || !this.isCurrent(issuer) || chain.some(({ raw }) => raw.equals(issuer.raw))) continue;
      if (!last.checkIssued(issuer) || !last.verify(issuer.publicKey)) continue;
      const complete = this.extend([...chain, issuer]);
      if (complete !== undefined) return complete;
    }
    return undefined;
  }

  private isCurrent({ validFrom, validTo }: X509Certificate): boolean {
    return Date.parse(validFrom) <= this.now && this.now < Date.parse(validTo);
  }
}

function covers(certificate: X509Certificate, host: string): boolean {
  return (
    (isIP(host) === 0 ? certificate.checkHost(host, { subject: 'never' }) : certificate.checkIP(host)) !==
    undefined
  );
}

function readContents(file: string): PemContents {
  const nothing = { certificates: [], keys: [] };
  const stats = statSync(file, { throwIfNoEntry: false });
  if (stats?.isFile() !== true || stats.size > fileBytesMax) return nothing;
  const bytes = readFileSync(file);
  const text = textOf(bytes);
  if (text.includes('-----BEGIN')) return parsePem(text, file);
  try {
    return { certificates: [new X509Certificate(bytes)], keys: [] };
  } catch {
    // Not DER either: the folder may contain unrelated files.
    return nothing;
  }
}
