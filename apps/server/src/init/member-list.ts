import { type Document, isMap, parseDocument } from 'yaml';
import { type ClusterFolder } from './cluster-folder.js';
import { type ClusterManifest, formatManifest, manifestFile } from './cluster-manifest.js';
import { InitError, InitUsageError } from './init-error.js';
import { type MemberAddress, parseMembers } from './member-address.js';
import { initialClusterOf, systemdFiles } from './member-files.js';

export interface MemberFolders {
  readonly folder: ClusterFolder;
  readonly manifest: ClusterManifest;
  /** The folder with the systemd unit and the install script. */
  readonly templates: string;
}

export interface RemovedMember {
  readonly member: MemberAddress;
  /** Where its folder is now. Undefined if it had none. */
  readonly movedTo: string | undefined;
}

/**
 * Writes the manifest's member list to every member folder, because a restore founds a cluster on the list of
 * each machine. Other settings and comments stay.
 */
export function syncMemberList({ folder, manifest, templates }: MemberFolders): void {
  requireMemberFolders(manifest);
  const list = initialClusterOf(manifest);
  // A folder that an earlier version wrote can have a script that does not install the list.
  const script = systemdFiles(manifest, templates)['install.sh'];
  for (const { name } of parseMembers(manifest.members)) {
    const file = `members/${name}/conclave.yaml`;
    const config = parseDocument(
      folder.readText(file, `restore it, or run \`conclave init remove ${name}\``),
    );
    if (config.errors.length > 0 || !isMap(config.contents))
      throw new InitError(`${folder.path(file)} is not a valid YAML object`, 'correct the file');
    if (config.get('initial-cluster') !== list) {
      keepFounders(config, list);
      config.set('initial-cluster', config.createNode(list));
      folder.replace(file, config.toString({ lineWidth: 0 }));
    }
    if (script !== undefined) folder.replace(`members/${name}/install.sh`, script);
  }
}

/**
 * A member with the state `new` and an empty disk must never found another cluster on a changed list. It keeps its
 * founders, because the cluster may not have started yet. Once one of them has left, it can only join.
 */
function keepFounders(config: Document, list: string): void {
  const settings = config.toJS() as Readonly<Record<string, string | readonly string[] | null | undefined>>;
  if (settings['initial-cluster-state'] === 'existing') return;
  const itemsOf = (key: string): string[] =>
    String(settings[key] ?? '')
      .split(',')
      .filter(Boolean);
  const nameOf = (entry: string): string => entry.split('=')[0]!;
  const names = itemsOf('initial-founders');
  const founders = itemsOf('initial-cluster').filter(
    (entry) => names.length === 0 || names.includes(nameOf(entry)),
  );
  if (founders.length > 0 && founders.every((entry) => list.split(',').includes(entry))) {
    config.set('initial-founders', founders.map(nameOf).join());
  } else {
    config.delete('initial-founders');
    config.set('initial-cluster-state', 'existing');
  }
}

/** Returns the setup with the remaining members. Folders are moved, because they contain keys and maybe data. */
export function removeMembers(
  setup: MemberFolders,
  names: readonly string[],
): [MemberFolders, RemovedMember[]] {
  const { folder } = setup;
  requireMemberFolders(setup.manifest);
  const members = parseMembers(setup.manifest.members);
  const unknown = names.find((name) => !members.some((member) => member.name === name));
  if (unknown !== undefined)
    throw new InitUsageError(
      `${folder.path(manifestFile)} has no member named "${unknown}"`,
      `choose from ${members.map(({ name }) => name).join(', ')}`,
    );
  const remaining = setup.manifest.members.filter((_, index) => !names.includes(members[index]!.name));
  if (remaining.length === 0)
    throw new InitUsageError('a cluster needs at least one member', 'first run `conclave init add`');
  const changed = { ...setup, manifest: { ...setup.manifest, members: remaining } };
  syncMemberList(changed);
  folder.replace(manifestFile, formatManifest(changed.manifest));
  const removed = members
    .filter(({ name }) => names.includes(name))
    .map((member) => ({
      member,
      movedTo: folder.moveAside(`members/${member.name}`, `removed/${member.name}`),
    }));
  return [changed, removed];
}

function requireMemberFolders({ helm }: ClusterManifest): void {
  if (helm !== undefined)
    throw new InitUsageError(
      'the chart derives its member list from `replicas`',
      'to remove the last pod, run `conclave member remove`, and lower `replicas`',
    );
}
