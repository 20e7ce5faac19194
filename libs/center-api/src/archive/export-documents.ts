import {
  fileTextOf,
  FolderManifest,
  FolderPaths,
  type ManifestDocument,
  manifestFile,
  parseRef,
  refText,
} from '@conclave/config-model';
import { strToU8, zipSync } from 'fflate';
import { allows } from '../access.js';
import { type NamespaceSummary } from '../catalogue.js';
import { type CenterClient } from '../center-client.js';
import { CenterError } from '../failure.js';
import { mapConcurrently } from './concurrent-requests.js';
import { isEmptyDocument } from './draft-guards.js';
import { checkRole } from './permissions.js';

/** A file of an export, with its path in the layout that `conclave dev` and imports read. */
export interface ExportedDocument {
  readonly file: string;
  readonly content: string;
}

export interface ExportOptions {
  readonly env: string;
  /** Default: every app that the user may view. */
  readonly app?: string | undefined;
  /** The manifest of the target folder. Its other entries are kept. */
  readonly previous?: FolderManifest | undefined;
  readonly onProgress?: (done: number, total: number) => void;
}

export interface ConfigExport {
  readonly documents: readonly ExportedDocument[];
  readonly manifest: FolderManifest;
  /** Namespaces whose draft is not part of the export, as `app/namespace`. */
  readonly drafts: readonly string[];
  /** Namespaces that exported documents extend, but that are not in the manifest. */
  readonly missingBases: readonly string[];
  /** True when the user may view only a part of the requested app or environment. */
  readonly isPartial: boolean;
}

/**
 * Reads the current releases of an environment.
 *
 * @throws CenterError `not-found` for an unknown name; `forbidden` if missing permissions leave nothing to export.
 */
export async function readExport(center: CenterClient, options: ExportOptions): Promise<ConfigExport> {
  const { env, previous = new FolderManifest(), onProgress } = options;
  const [envs, apps, { grants }] = await Promise.all([center.envs(), center.apps(), center.session()]);
  // The list omits environments in which the user has no role.
  if (!allows(grants, 'viewer', { env }))
    checkRole(grants, 'viewer', { env, app: options.app }, `view ${env}; nothing was exported`);
  const { isProduction } = findNamed('environment', env, envs);
  // The list omits apps that the user cannot view. The missing permission is reported below.
  if (options.app !== undefined && allows(grants, 'viewer', { app: options.app }))
    findNamed('app', options.app, apps);
  const summaries = await ownNamespaces(center, env, options.app);
  const released = summaries.filter(({ release }) => release !== undefined);
  const scope = { env, app: options.app ?? '*', namespace: '*' };
  const place = options.app === undefined ? env : `${options.app} in ${env}`;
  if (released.length === 0)
    checkRole(grants, 'viewer', scope, `view any release of ${place}; nothing was exported`);
  const paths = new FolderPaths(previous.documents.map(({ file }) => file));
  const documents: ExportedDocument[] = [];
  const entries: ManifestDocument[] = [];
  let done = 0;
  const releases = await mapConcurrently(released, async (summary) => {
    const { current } = await center.namespace({ env, app: summary.app, namespace: summary.namespace });
    done += 1;
    onProgress?.(done, released.length);
    return { ...summary, current };
  });
  for (const { app, namespace, isPublic, description, current } of releases) {
    const id = { env, app, namespace };
    if (current === null) continue;
    const file = paths.assign(id, current.format);
    const bases = current.extends.map((base) => refText(parseRef(base)));
    documents.push({ file, content: fileTextOf(current.content) });
    const emptiness = isEmptyDocument(current) && { isEmpty: true };
    entries.push({ file, ...id, extends: bases, isPublic, ...emptiness, ...described(description) });
  }
  const exportedApps = new Set(entries.map(({ app }) => app));
  const manifest = previous.with({
    envs: [{ name: env, isProduction }],
    apps: apps
      .filter(({ name }) => exportedApps.has(name))
      .map(({ name, description }) => ({ name, ...described(description) })),
    documents: entries,
  });
  const drafts = summaries.filter(({ draftSavedAt }) => draftSavedAt !== undefined).map(refText);
  const bases = [...new Set(entries.flatMap((entry) => entry.extends))];
  const missingBases = bases.filter((base) => manifest.settingsOf({ env, ...parseRef(base) })?.env !== env);
  return { documents, manifest, drafts, missingBases, isPartial: !allows(grants, 'viewer', scope) };
}

/** Reads the current releases of an environment, for one app or for all, without the manifest. */
export async function exportDocuments(
  center: CenterClient,
  env: string,
  app?: string,
): Promise<readonly ExportedDocument[]> {
  // Unlike `readExport`, this returns no documents for an unknown name.
  if ((await ownNamespaces(center, env, app)).every(({ release }) => release === undefined)) return [];
  return (await readExport(center, { env, app })).documents;
}

/** Other teams' public namespaces are left out, because the user could not import them again. */
async function ownNamespaces(
  center: CenterClient,
  env: string,
  app?: string,
): Promise<readonly NamespaceSummary[]> {
  return (await center.namespaces(env, app)).filter(({ isReadOnly }) => isReadOnly !== true);
}

/** All files of an export, including its manifest. */
export function exportFiles({ documents, manifest }: ConfigExport): readonly ExportedDocument[] {
  return [...documents, { file: manifestFile, content: manifest.render() }];
}

/** Packs files into a zip archive. */
export function writeArchive(documents: readonly ExportedDocument[]): Uint8Array {
  return zipSync(Object.fromEntries(documents.map(({ file, content }) => [file, strToU8(content)])));
}

function described(description: string | undefined): { readonly description?: string } {
  return description === undefined ? {} : { description };
}

function findNamed<T extends { readonly name: string }>(kind: string, name: string, all: readonly T[]): T {
  const found = all.find((each) => each.name === name);
  if (found !== undefined) return found;
  const existing =
    all
      .slice(0, 20)
      .map((each) => each.name)
      .join(', ') || 'none';
  const message = `${kind} '${name}' does not exist (existing: ${existing}); nothing was exported`;
  throw new CenterError({ code: 'not-found', message });
}
