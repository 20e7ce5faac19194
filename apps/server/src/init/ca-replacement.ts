import { randomBytes, type X509Certificate } from 'node:crypto';
import { CertificateWriter, isSignedBy, readCertificates } from './certificate-writer.js';
import { tlsFolders } from './cluster-setup.js';
import { writeTlsSecrets } from './helm-files.js';
import { InitError } from './init-error.js';
import { type MemberFolders } from './member-list.js';

/** Only these are ever removed from a CA file, to which an operator may have added others. */
const generatedCa = /^CN=conclave-[0-9a-f]{12} CA$/;

/** Creates a CA, and trusts it next to the previous one. No certificate changes, so members can get the files in any order. */
export async function replaceCa(folders: MemberFolders, now: Date): Promise<void> {
  const { folder } = folders;
  for (const file of ['ca/ca.key', 'ca/ca.crt']) if (folder.has(file)) folder.keepCopy(file);
  await CertificateWriter.createCa(folder, `conclave-${randomBytes(6).toString('hex')}`, now, 'replace');
  const added = readCertificates(folder, 'ca/ca.crt');
  changeTrust(folders, (trusted) => [...trusted, ...added]);
}

/** Stops trusting the previous CAs, once no certificate in the folder depends on them. */
export function retireCas(folders: MemberFolders): void {
  const { folder, manifest } = folders;
  const current = readCertificates(folder, 'ca/ca.crt');
  const stems = manifest.externalCa ? ['peer'] : ['peer', 'server'];
  const outdated = tlsFolders(manifest)
    .flatMap(({ path }) => stems.map((stem) => `${path}/${stem}.crt`))
    .find((file) => !isSignedBy(readCertificates(folder, file)[0]!, current));
  if (outdated !== undefined)
    throw new InitError(
      `${folder.path(outdated)} is from a previous CA`,
      'first run `conclave init renew`, and install the certificates on every member',
    );
  changeTrust(folders, (trusted) =>
    trusted.filter(
      ({ subject, raw }) => !generatedCa.test(subject) || current.some((ca) => ca.raw.equals(raw)),
    ),
  );
}

/** Clients do not need the cluster's CA if the client port has certificates from another. */
function changeTrust(
  { folder, manifest }: MemberFolders,
  change: (trusted: readonly X509Certificate[]) => X509Certificate[],
): void {
  const files = tlsFolders(manifest).map(({ path }) => `${path}/ca.crt`);
  for (const file of manifest.externalCa ? files : [...files, 'ca.crt'])
    folder.replace(file, change(readCertificates(folder, file)).join(''));
  if (manifest.helm !== undefined) writeTlsSecrets(folder, manifest.helm);
}
