import { formatOfFile, isIgnoredName, manifestFile } from '@conclave/config-model';
import { isApolloDocument, isApolloFile } from './apollo-archive.js';
import { type Layout } from './archived-document.js';
import { invalidSource } from './source-files.js';

export interface LayoutHints {
  /** Turns off detection. */
  readonly layout?: Layout | undefined;
  /** The name of the archive or folder. */
  readonly name?: string | undefined;
  /** The existing environments. If given, `a/b/c.yaml` may turn out to be inside the enclosing folder `a`. */
  readonly envs?: readonly string[] | undefined;
}

export interface SourceLayout {
  readonly kind: Layout;
  /** The enclosing folders, with a trailing slash, or the empty string. */
  readonly root: string;
  /** The path of the manifest or of Nacos's metadata. */
  readonly metadata?: string;
  readonly notices: readonly string[];
}

const metadataFile = /(?:^|\/)\.(?:conclave\.json|meta(?:data)?\.yml)$/;
const commonEnv =
  /^(?:dev(?:elop(?:ment)?)?|test(?:ing)?|stag(?:e|ing)|pro(?:d(?:uction)?)?|pre(?:prod)?|local|qa|[fu]at|sit)\d*$/i;
const nacosDefaultGroup = 'DEFAULT_GROUP';
const upperCaseGroup = /^[A-Z0-9_-]*GROUP[A-Z0-9_-]*$/;
const possibleGroup = /.[_-][Gg]roup$/;
const nacosExportName = /^nacos_config/i;

export function isEnvName(name: string, envs: readonly string[]): boolean {
  return envs.includes(name) || commonEnv.test(name);
}

/** The hidden or temporary file or folder that contains a path, if any. */
export function ignoredPart(path: string): string | undefined {
  const segments = path.split('/');
  const at = segments.findIndex(isIgnoredName);
  return at < 0 ? undefined : segments.slice(0, at + 1).join('/');
}

/** Detects the layout from paths alone, so that files which it does not need are never read. */
export function layoutOf(paths: readonly string[], hints: LayoutHints): SourceLayout {
  const visible = paths.filter((path) => ignoredPart(path) === undefined);
  const declared = declaredLayout(paths, visible);
  if (declared !== undefined && (hints.layout ?? declared.kind) === declared.kind) return declared;
  const nested = visible.filter((path) => path.includes('/'));
  const kind = hints.layout ?? detectedKind(visible, nested, hints.name ?? '');
  if (kind === 'apollo') return { kind, root: '', notices: [] };
  if (kind === 'nacos') return { kind, root: enclosingFolders(nested, 2), notices: [] };
  const documents = nested.filter((path) => formatOfFile(path) !== undefined);
  return folderLayout(documents, hints.layout === undefined ? hints.envs : undefined);
}

/** Whether the content of a file is needed. */
export function isNeeded(path: string, { kind, metadata }: SourceLayout): boolean {
  if (path === metadata) return true;
  if (kind === 'nacos') return path.includes('/') && ignoredPart(folderOf(path)) === undefined;
  if (ignoredPart(path) !== undefined) return false;
  return kind === 'apollo' ? isApolloFile(path) : formatOfFile(path) !== undefined;
}

function declaredLayout(paths: readonly string[], visible: readonly string[]): SourceLayout | undefined {
  const [metadata] = paths
    .filter((path) => metadataFile.test(path) && ignoredPart(folderOf(path)) === undefined)
    .sort((a, b) => a.split('/').length - b.split('/').length || b.length - a.length);
  if (metadata === undefined) return undefined;
  const root = folderOf(metadata);
  const outside = visible.find(
    (path) => !path.startsWith(root) && path.includes('/') && formatOfFile(path) !== undefined,
  );
  if (outside !== undefined) {
    const problem = `the source has an export in ${root} and documents outside it, such as ${outside}`;
    throw invalidSource(problem, 'import one folder at a time');
  }
  return { kind: metadata.endsWith(manifestFile) ? 'folder' : 'nacos', root, metadata, notices: [] };
}

function detectedKind(visible: readonly string[], nested: readonly string[], name: string): Layout {
  if (visible.some(isApolloDocument)) return 'apollo';
  const folders = nested.map((path) => path.split('/').at(-2) ?? '');
  const isNamedExport = [name, nested[0] ?? ''].some((each) => nacosExportName.test(each));
  if (isNamedExport || folders.includes(nacosDefaultGroup)) return 'nacos';
  const group = folders.find((folder) => upperCaseGroup.test(folder) || possibleGroup.test(folder));
  if (group === undefined) return 'folder';
  if (folders.every((folder) => upperCaseGroup.test(folder))) return 'nacos';
  throw invalidSource(
    `'${group}' may be an app or a Nacos group`,
    'set the layout (--layout) to folder, or to nacos for a Nacos export',
  );
}

function folderLayout(documents: readonly string[], envs: readonly string[] | undefined): SourceLayout {
  let root = enclosingFolders(documents, 3);
  const inner = documents.map((path) => path.slice(root.length).split('/'));
  const notices: string[] = [];
  if (envs !== undefined && inner.length > 0) {
    if (inner.every((segments) => segments.length === 3 && !isEnvName(segments[1] ?? '', envs)))
      root = enclosingFolders(documents, 2);
    if (inner.every((segments) => segments.length === 2))
      notices.push(
        'file extensions are not part of the names; for a Nacos export, set the layout (--layout) to nacos',
      );
  }
  if (root !== '') notices.push(`${root} is treated as an enclosing folder, not as an app`);
  return { kind: 'folder', root, notices };
}

/** The leading folders that all paths share, as far as some path has more than `depth` segments. */
function enclosingFolders(paths: readonly string[], depth: number): string {
  const deepest = paths.reduce((most, path) => Math.max(most, path.split('/').length), 0);
  let root = '';
  for (const folder of paths[0]?.split('/').slice(0, Math.max(0, deepest - depth)) ?? []) {
    const next = `${root}${folder}/`;
    if (!paths.every((path) => path.startsWith(next) && path.includes('/', next.length))) break;
    root = next;
  }
  return root;
}

function folderOf(path: string): string {
  return path.slice(0, path.lastIndexOf('/') + 1);
}
