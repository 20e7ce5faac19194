import {
  type AppliedRelease,
  type ConfigValue,
  type DeclaredKey,
  type HeldRelease,
  isReportable,
  likelySecrets,
  type LocalSource,
  type LocalValue,
  plainPath,
  sameValue,
  sealedTextsIn,
  SecretPaths,
  sourceLimits,
} from '@conclave/config-model';
import { leavesOf } from './class-defaults.js';
import { revealsSecret } from '../serving/declarations.js';
import { type DocumentView } from '../model/document-view.js';
import { inputsOf, releasedValues } from '../receiving/effective-document.js';
import { loadStartupRelease, type StartupRelease } from '../receiving/startup-release.js';
import { type Secret } from '../model/redaction.js';
import { keptRelease } from './running-release.js';
import { type LocalLeaf, type SourceContext, valueSources, type ValueSources } from './value-sources.js';

export type SourceReport = Pick<AppliedRelease, 'local' | 'held' | 'isPartial'>;

interface ReportContext extends SourceContext {
  readonly declared: readonly DeclaredKey[];
  readonly secrets: readonly Secret[];
  /** The number of namespaces in the report. */
  readonly namespaces: number;
}

/** In characters. Every instance writes its whole report after each release, and the center keeps all in memory. */
const sizeMax = { namespace: 8 * 1024, report: 64 * 1024 } as const;

/** The sources of a namespace's values as the report has them: bounded, and without secrets. */
export function sourceReport(view: DocumentView, context: ReportContext): SourceReport {
  try {
    const sources = valueSources(view, context);
    const room = new Room(Math.min(sizeMax.namespace, sizeMax.report / context.namespaces));
    const held = heldReleases(sources.held, room, context);
    const local =
      sources.local.length === 0 ? [] : localSources(sources.local, redaction(view, context), room);
    return {
      ...(local.length > 0 && { local }),
      ...(held.length > 0 && { held }),
      ...(room.isExceeded && { isPartial: true }),
    };
  } catch {
    // This calls the application's functions, whose errors must not stop the report.
    return { isPartial: true };
  }
}

class Room {
  isExceeded = false;

  constructor(private size: number) {}

  /** @param isAllowed false when another limit has been reached. */
  take(path: string, size: number, isAllowed: boolean): boolean {
    const fits = isAllowed && path.length <= sourceLimits.length && size <= this.size;
    if (fits) this.size -= size;
    else this.isExceeded = true;
    return fits;
  }
}

function heldReleases(
  leaves: ValueSources['held'],
  room: Room,
  context: SourceContext,
): readonly HeldRelease[] {
  const groups: { view: DocumentView; isStartup: boolean; paths: string[] }[] = [];
  for (const [path, leaf] of leaves) {
    const group = groups.find(({ view, isStartup }) => view === leaf.view && isStartup === leaf.isStartup);
    const isAllowed = group ? group.paths.length < sourceLimits.paths : groups.length < sourceLimits.releases;
    if (!room.take(path, JSON.stringify(path).length, isAllowed)) continue;
    if (group === undefined) groups.push({ ...leaf, paths: [path] });
    else group.paths.push(path);
  }
  return groups.map(({ view, isStartup, paths }) => ({
    ...keptRelease(releasesBehind(view, context)),
    paths,
    ...(isStartup && { isStartup }),
  }));
}

const preloadedReleases = new WeakMap<DocumentView, StartupRelease | undefined>();

/** The preload's view has no inputs here if another copy of the SDK has built it, as in every CommonJS application. */
function releasesBehind(view: DocumentView, { name, settings }: SourceContext): StartupRelease | undefined {
  const { preloaded } = settings;
  const inputs = inputsOf(view);
  if (inputs !== undefined || preloaded?.startupView(name) !== view) return inputs;
  if (!preloadedReleases.has(view))
    preloadedReleases.set(view, loadStartupRelease(preloaded.startupDocuments(name)));
  return preloadedReleases.get(view);
}

function localSources(
  leaves: readonly LocalLeaf[],
  redact: (leaf: LocalLeaf) => LocalValue,
  room: Room,
): readonly LocalSource[] {
  const winners = new Map<string, LocalLeaf>();
  for (const leaf of leaves) if (!winners.has(leaf.path)) winners.set(leaf.path, leaf);
  const defaultsLast = [...winners.values()].sort(
    (a, b) => Number(a.kind === 'default') - Number(b.kind === 'default'),
  );
  const groups = new Map<string, LocalSource & { values: LocalValue[] }>();
  for (const [at, leaf] of defaultsLast.slice(0, sourceLimits.paths + 1).entries()) {
    const empty = {
      kind: leaf.kind,
      name: leaf.name.slice(-sourceLimits.length),
      values: [] as LocalValue[],
    };
    const [key, entry] = [JSON.stringify(empty), redact(leaf)];
    const size = JSON.stringify(entry).length + (groups.has(key) ? 0 : key.length);
    if (!room.take(leaf.path, size, at < sourceLimits.paths)) continue;
    const group = groups.get(key) ?? empty;
    group.values.push(entry);
    groups.set(key, group);
  }
  return [...groups.values()];
}

/** Without the option, the only values are the defaults that the build has declared anyway. */
function redaction(
  view: DocumentView,
  { declared, secrets, settings }: ReportContext,
): (leaf: LocalLeaf) => LocalValue {
  const inputs = inputsOf(view);
  // A pinned document replaces the release, which would show which keys are encrypted.
  const isEnabled = settings.reportLocalValues && inputs !== undefined && inputs.pinned === undefined;
  const encrypted = [...(isEnabled ? releasedValues(inputs) : [])].filter(
    ([, value]) => sealedTextsIn(value).length > 0,
  );
  const secretPaths = new SecretPaths([
    ...encrypted.map(([path]) => path),
    ...[...declared.filter(({ secret }) => secret === true), ...secrets].map(({ path }) => path),
  ]);
  const defaults = new Map(declared.flatMap((key) => leavesOf(plainPath(key.path), key.default)));
  return ({ kind, name, path, value }) => {
    if (value === null) return [path, null];
    if (!isReportable(value) || secretPaths.overlaps(path) || revealsSecret(value, secrets)) return [path];
    if (looksSecret(path, value) || (kind === 'variable' && looksSecret(name, value))) return [path];
    const isDeclared = kind === 'default' && sameValue(value, (defaults.get(path) ?? null) as ConfigValue);
    return isEnabled || isDeclared ? [path, value] : [path];
  };
}

function looksSecret(name: string, value: ConfigValue): boolean {
  if (typeof value !== 'object' || value === null)
    return likelySecrets(new Map([[name, String(value)]]), []).length > 0;
  return Object.entries(value).some(([key, member]) =>
    looksSecret(Array.isArray(value) ? name : `${name}.${key}`, member as ConfigValue),
  );
}
