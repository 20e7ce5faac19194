import { Buffer } from 'node:buffer';
import { readFile } from 'node:fs/promises';
import { type Logger } from '../engine/platform/logger.js';
import { CertificateError } from './certificate-error.js';

const pemList = /-----BEGIN X509 CRL-----([^]*?)-----END X509 CRL-----/g;
/** The first byte of a list in DER. */
const sequenceTag = 0x30;

/**
 * The serial numbers of the certificates that the authorities of a port have revoked, as etcd reads them. An
 * expired list is still used: its certificates stay revoked, and all others stay valid.
 */
export class RevocationLists {
  private constructor(private readonly serialNumbers: ReadonlySet<string>) {}

  /**
   * Reads the lists of a file, in PEM or DER.
   *
   * @throws CertificateError when it holds none; the system's error when it cannot be read.
   */
  static async read(path: string, logger: Logger, now = new Date()): Promise<RevocationLists> {
    const content = await readFile(path);
    const inPem = [...content.toString('latin1').matchAll(pemList)].map(([, text = '']) => text);
    const lists = inPem.map((text) => Buffer.from(text, 'base64'));
    if (lists.length === 0 && content[0] === sequenceTag) lists.push(content);
    if (lists.length === 0)
      throw new CertificateError(`${path} contains no revocation list in PEM or DER format`);
    // The library takes long to load, and few members have such a file.
    await import('reflect-metadata');
    const { X509Crl } = await import('@peculiar/x509');
    const serialNumbers = new Set<string>();
    for (const list of lists) {
      const { entries, nextUpdate, issuer } = parsed(() => new X509Crl(list), path);
      for (const { serialNumber } of entries) serialNumbers.add(normalised(serialNumber));
      if (nextUpdate !== undefined && nextUpdate < now) {
        const expired = nextUpdate.toISOString();
        logger.warn('a revocation list has expired; it still applies, but should be replaced', {
          path,
          issuer,
          expired,
        });
      }
    }
    return new RevocationLists(serialNumbers);
  }

  revokesAny(serialNumbers: readonly string[]): boolean {
    return serialNumbers.some((each) => this.serialNumbers.has(normalised(each)));
  }
}

function parsed<T>(parse: () => T, path: string): T {
  try {
    return parse();
  } catch (error) {
    throw new CertificateError(`${path} contains a malformed revocation list`, { cause: error });
  }
}

/** Makes serial numbers comparable. The same number may have leading zeros, or letters in either case. */
function normalised(serialNumber: string): string {
  return serialNumber.toLowerCase().replace(/^0+(?=.)/, '');
}
