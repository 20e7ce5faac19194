import { join } from 'node:path';
import { shellWord } from '../certificates/certs-command.js';
import { productVersion } from '../start/product-version.js';
import { type HelmRelease, manifestFile } from './cluster-manifest.js';
import { firstExpiry, type Setup } from './cluster-setup.js';
import { resourceName } from './helm-files.js';
import { type MemberAddress, parseMembers, urlOf } from './member-address.js';
import { usesSystemd } from './member-files.js';
import { type MemberFolders, type RemovedMember } from './member-list.js';

const newUrls =
  'Then deploy new connection URLs, because an app that starts knows only the members in its URL.';

export function afterCreate(setup: Setup): string {
  const { folder, manifest } = setup;
  return `Wrote ${folder.root}. Keep it private and back it up: it contains the CA, root's certificate and the keyring.
Clients need only ${folder.path('ca.crt')}. Run \`conclave init renew\` before ${firstExpiry(setup)}.

${manifest.helm === undefined ? memberSteps(setup) : helmSteps(setup, manifest.helm)}`;
}

export function afterRenew(setup: Setup, clientHosts: readonly string[] | undefined): string {
  const { folder, manifest, external } = setup;
  const renewed =
    manifest.externalCa && external === undefined
      ? 'Renewed the peer and root certificates only. Pass --certs to replace those from your CA.'
      : 'Renewed the certificates.';
  const copy = usesSystemd(manifest)
    ? `Copy each folder in ${folder.path('members')} to its machine, and run there: sudo sh NAME/install.sh`
    : `Copy ${folder.path('members/NAME/tls')} into each member's folder.`;
  const apply = `Apply them: kubectl apply -f ${shellWord(folder.path('helm/tls-secrets.yaml'))}`;
  const listed = (hosts: readonly string[]): string => hosts.join(', ') || 'none';
  const hosts =
    clientHosts === undefined
      ? ''
      : `\nClient hosts: ${listed(clientHosts)} (before: ${listed(manifest.clientHosts)}).`;
  return `${renewed} The next expiry is on ${firstExpiry(setup)}.${hosts}
${manifest.helm === undefined ? copy : apply}
Members load them without a restart.`;
}

export function afterAdd(setup: Setup, member: MemberAddress): string {
  const connection = connectionFlags(setup);
  return `Wrote ${setup.folder.path(`members/${member.name}`)}. The cluster has not changed yet.
Its keyring is a copy of ${setup.folder.path('master.keys')}. If you have rotated the master key, check that it is current.
Copy the folder to its machine. Add the member as a learner, start it, and promote it once it has caught up:

  conclave ${connection} member add ${member.name} --learner --peer-urls ${shellWord(urlOf(member, 'peer'))}
${startLine(setup, member)}
  conclave ${connection} member promote ${member.name}

${newUrls}

${copyAgain(setup)}`;
}

export function afterRemove(folders: MemberFolders, removed: readonly RemovedMember[]): string {
  const done = removed.map(
    ({ member, movedTo }) =>
      `Removed ${member.name} from the member list${movedTo === undefined ? '' : `, and moved its folder to ${movedTo}`}.`,
  );
  const commands = removed.map(
    ({ member }) => `  conclave ${connectionFlags(folders)} member remove ${member.name}`,
  );
  return `${done.join('\n')}
The cluster has not changed. Remove each member that \`conclave member list\` still shows:

${commands.join('\n')}

${newUrls}

${copyAgain(folders)}`;
}

export function afterSync(folders: MemberFolders): string {
  return `Every member folder has the list of ${folders.folder.path(manifestFile)}.
${copyAgain(folders)}`;
}

export function afterRebuild({ folder }: MemberFolders): string {
  return `Rebuilt ${folder.root}. Keep it private and back it up. The members do not have the key of the CA.
Restore ${folder.path('ca')} if you have a copy. Otherwise, run \`conclave init replace-ca\`.`;
}

export function afterReplaceCa(folders: MemberFolders): string {
  const clients = folders.manifest.externalCa
    ? 'Clients trust your own CA, and need no change.'
    : `Give ${folders.folder.path('ca.crt')} to every client, and deploy connection URLs that you create with it.`;
  return `Created a CA. The CA files now contain it and the previous one. Back up ${folders.folder.path('ca')}.

1. ${installTrust(folders)}
2. ${clients}
3. Only then run \`conclave init renew\`, and install the certificates.
4. Run \`conclave init retire-ca\`.`;
}

export function afterRetireCa(folders: MemberFolders): string {
  return `Removed the previous CA from the CA files. Continue only if every member has its renewed certificates.
${installTrust(folders)}`;
}

function installTrust({ folder, manifest }: MemberFolders): string {
  if (manifest.helm !== undefined)
    return `Apply the Secrets: kubectl apply -f ${shellWord(folder.path('helm/tls-secrets.yaml'))}`;
  const target = usesSystemd(manifest) ? '/etc/conclave/tls on its machine' : 'the tls folder of that member';
  return `Copy each ${folder.path('members/NAME/tls/ca.crt')} to ${target}.`;
}

/** Names every machine, because this folder does not show which list a machine has. */
function copyAgain({ folder, manifest }: MemberFolders): string {
  const members = parseMembers(manifest.members);
  const [what, lines] = usesSystemd(manifest)
    ? [
        'Copy these folders to their machines again, and install the list',
        members.map(({ name, host }) => `sudo sh ${name}/install.sh   # on ${host}`),
      ]
    : [
        'Copy the initial-cluster line of these files to their machines, and keep the other settings there',
        members.map(({ name, host }) => `${folder.path(`members/${name}/conclave.yaml`)}   # to ${host}`),
      ];
  return `A restore needs the same member list on every machine. No restart is needed.
${what}:

${lines.map((line) => `  ${line}`).join('\n')}`;
}

function connectionFlags({ folder, manifest }: MemberFolders): string {
  const endpoints = parseMembers(manifest.members).map((each) => urlOf(each, 'client'));
  return `--endpoints ${shellWord(endpoints.join(','))} --cacert ${shellWord(folder.path('ca.crt'))} --user root`;
}

function memberSteps(setup: Setup): string {
  const { folder, manifest } = setup;
  const members = parseMembers(manifest.members);
  const first = members[0]!;
  const root = usesSystemd(manifest)
    ? 'sudo conclave init root'
    : `conclave init root --config-file ${first.name}/conclave.yaml`;
  const warning =
    members.length < 3
      ? '\nWith fewer than three members, the cluster tolerates no failure: locks stop, and apps use their cached configuration.\nCopy the backups to another machine, and grow with `conclave init add`.'
      : '';
  const existing = usesSystemd(manifest)
    ? ''
    : 'Then set `initial-cluster-state: existing` in each conclave.yaml, so that a member that loses its data cannot form an empty cluster.\n';
  return `Copy each folder in ${folder.path('members')} to its machine. Start the members, and set root's password:

${members.map((member) => startLine(setup, member)).join('\n')}
  ${root}   # on ${first.host}

${existing}The console will be at ${urlOf(first, 'client')}/console/${warning}`;
}

function startLine({ manifest }: Setup, { name, host }: MemberAddress): string {
  const command = usesSystemd(manifest)
    ? `sudo sh ${name}/install.sh conclave-server-${productVersion}.tgz`
    : `(cd ${name} && conclave server --config-file conclave.yaml)`;
  return `  ${command}   # on ${host}${usesSystemd(manifest) ? '' : ', in its own terminal'}`;
}

function helmSteps({ folder, templates }: Setup, helm: HelmRelease): string {
  const file = (name: string): string => shellWord(folder.path(`helm/${name}.yaml`));
  const namespace = `--namespace ${helm.namespace}`;
  const release = `${helm.release} ${shellWord(join(templates, '../helm/conclave'))} ${namespace}`;
  const name = resourceName(helm);
  return `The namespace ${helm.namespace} must exist. Create the Secrets, and install the chart:

  kubectl apply -f ${file('tls-secrets')} -f ${file('keyring-secret')}
  helm install ${release} --values ${file('values')} --set image.repository=YOUR_IMAGE
  kubectl rollout status ${namespace} statefulset/${name}

Prevent members with lost disks from forming an empty cluster:

  helm upgrade ${release} --reuse-values --set clusterState=existing

Print the link that creates root, and open it with localhost:2379 as its host:

  kubectl exec ${namespace} ${name}-0 -- cat /var/lib/conclave/data/first-administrator
  kubectl port-forward ${namespace} ${name}-0 2379`;
}
