import { createHash, randomBytes, X509Certificate } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { TestAuthority } from '../e2e/grpc-interop/certificates.js';

/** The certificates and the keyring that all members share. */
export interface ClusterCredentials {
  /** The CA certificate (PEM). */
  readonly ca: string;
  readonly caFile: string;
  /** The flags that make a member use them. */
  readonly memberFlags: readonly string[];
  /** Makes Chromium accept the members' certificate, and no other untrusted one. */
  readonly chromiumFlag: string;
}

/** Peers must present a certificate. Clients must not need one, because a browser has none. */
export function createCredentials(folder: string): ClusterCredentials {
  const write = (name: string, content: string): string => {
    writeFileSync(join(folder, name), content, { mode: 0o600 });
    return join(folder, name);
  };
  const authority = new TestAuthority(folder);
  const server = authority.issue('server', { uses: 'serverAuth' });
  const peer = authority.issue('peer');
  const publicKey = new X509Certificate(server.cert).publicKey.export({ type: 'spki', format: 'der' });
  return {
    ca: authority.certificate,
    caFile: authority.certificatePath,
    memberFlags: [
      `--cert-file=${write('server.pem', server.cert)}`,
      `--key-file=${write('server.key', server.key)}`,
      `--peer-cert-file=${write('peer.pem', peer.cert)}`,
      `--peer-key-file=${write('peer.key', peer.key)}`,
      `--peer-trusted-ca-file=${authority.certificatePath}`,
      `--center-keyring=${write('master.keys', `${randomBytes(32).toString('base64')}\n`)}`,
    ],
    chromiumFlag: `--ignore-certificate-errors-spki-list=${createHash('sha256').update(publicKey).digest('base64')}`,
  };
}
