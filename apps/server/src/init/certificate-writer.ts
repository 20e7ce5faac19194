import { type KeyObject, type X509Certificate } from 'node:crypto';
import {
  CertificateAuthority,
  type CertificateRequest,
  type Validity,
} from '../certificates/certificate-authority.js';
import { daysMax } from '../certificates/certs-command.js';
import { type ClusterFolder } from './cluster-folder.js';
import { type ExternalCertificate } from './external-certificates.js';
import { InitError } from './init-error.js';
import { formatKey, parsePem } from './pem.js';

const dayMs = 86_400_000;

/** Adds certificates to the cluster folder. A `stem` is the path of a pair without `.crt` or `.key`. */
export class CertificateWriter {
  private constructor(
    private readonly folder: ClusterFolder,
    private readonly authority: CertificateAuthority,
  ) {}

  static async createCa(
    folder: ClusterFolder,
    name: string,
    from: Date,
    action: 'create' | 'replace' = 'create',
  ): Promise<void> {
    const authority = await CertificateAuthority.create(`${name} CA`, { from, days: 2 * daysMax });
    const { cert, key } = await authority.export();
    folder[action]('ca/ca.key', key);
    folder[action]('ca/ca.crt', cert);
  }

  static async open(folder: ClusterFolder, validity: Validity): Promise<CertificateWriter> {
    folder.readText('ca/ca.key', 'restore it from your backup, or run `conclave init replace-ca`');
    const key = readGeneratedKey(folder, 'ca/ca.key');
    const ca = readCertificates(folder, 'ca/ca.crt').find((each) => each.checkPrivateKey(key));
    if (ca === undefined)
      throw new InitError(
        `${folder.path('ca/ca.key')} does not match ca.crt`,
        'restore both from your backup',
      );
    if (validity.from.getTime() + validity.days * dayMs > Date.parse(ca.validTo))
      throw new InitError(
        `the CA expires on ${ca.validTo}, before the new certificates`,
        'lower --days, or run `conclave init replace-ca`',
      );
    return new CertificateWriter(
      folder,
      await CertificateAuthority.load({ cert: ca.toString(), key: formatKey(key) }, validity),
    );
  }

  /** Rejects the CA of another cluster, whose certificates would disconnect the members. */
  checkTrustedBy(file: string): void {
    const [ca] = parsePem(this.authority.certificate, 'ca/ca.crt').certificates;
    if (!this.contains(file, ca!))
      throw new InitError(
        `${this.folder.path(file)} does not contain the CA in ${this.folder.path('ca')}`,
        "restore this cluster's CA",
      );
  }

  async create(stem: string, request: CertificateRequest): Promise<void> {
    const { cert, key } = await this.authority.issue(request);
    this.folder.create(`${stem}.key`, key);
    this.folder.create(`${stem}.crt`, cert);
  }

  /** The key stays, so a member never sees a mismatched pair while the files are copied. */
  async renew(stem: string, request: CertificateRequest): Promise<void> {
    const key = formatKey(readGeneratedKey(this.folder, `${stem}.key`));
    this.folder.replace(`${stem}.crt`, (await this.authority.issue(request, key)).cert);
  }

  /** The chain includes its root, where the config center finds the CA for connection URLs. */
  import(stem: string, { chain, key }: ExternalCertificate): void {
    const { folder } = this;
    const root = chain.at(-1)!;
    if (!this.contains('ca.crt', root))
      throw new InitError(
        `clients do not trust the root CA "${root.subject.replaceAll('\n', ', ')}"`,
        `append it to ${folder.path('ca.crt')}, and give that file to every client first`,
      );
    const keyFile = `${stem}.key`;
    if (!folder.has(keyFile)) folder.create(keyFile, formatKey(key));
    else if (folder.readText(keyFile) !== formatKey(key)) {
      folder.keepCopy(keyFile);
      folder.replace(keyFile, formatKey(key));
    }
    folder.replace(`${stem}.crt`, chain.join(''));
  }

  private contains(file: string, certificate: X509Certificate): boolean {
    return readCertificates(this.folder, file).some(({ raw }) => raw.equals(certificate.raw));
  }
}

export function readCertificates(folder: ClusterFolder, file: string): X509Certificate[] {
  const { certificates } = parsePem(folder.readText(file), folder.path(file));
  if (certificates.length === 0)
    throw new InitError(`${folder.path(file)} contains no certificate`, 'restore it from your backup');
  return certificates;
}

export function isSignedBy(certificate: X509Certificate, cas: readonly X509Certificate[]): boolean {
  return cas.some(({ publicKey }) => certificate.verify(publicKey));
}

function readGeneratedKey(folder: ClusterFolder, file: string): KeyObject {
  const [key] = parsePem(folder.readText(file), folder.path(file)).keys;
  if (key?.asymmetricKeyDetails?.namedCurve !== 'prime256v1')
    throw new InitError(
      `${folder.path(file)} is not a key that conclave init wrote`,
      'restore it from your backup',
    );
  return key;
}
