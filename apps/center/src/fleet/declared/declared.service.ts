import {
  type DeclaredKeys,
  type Preflight,
  type ReleasedDocument,
  warningsAfter,
} from '@conclave/center-api';
import {
  combinedOpenness,
  currentKey,
  type DeclaredKey,
  type DeclaredNamespace,
  type DocumentText,
  formatRef,
  type KeyWarning,
  mergeKeys,
  type Misspelling,
  misspellingsIn,
  type NamespaceId,
  plainPath,
  valuesOf,
} from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { type Principal } from '../../platform/access/principal.js';
import { Instances } from '../instance/instances.js';
import { refOf } from '../instance/report-messages.js';
import { type Report } from '../instance/taken-releases.js';
import {
  currentVersion,
  readNamespace,
  type StoredNamespace,
} from '../../platform/namespace/stored-namespace.js';
import { StoreClient } from '../../platform/runtime/runtime.js';
import { LiveRows } from '../../platform/store/live-rows.js';
import { buildKey } from './build-retention.js';
import { DeclaredBuilds } from './declared-builds.js';
import { DeclaredSecrets } from './declared-secrets.js';
import { warningsFor } from './declared-types.js';

const keysMax = 2_000;
const otherAppsMax = 10;
const readersMax = 20;
const unknownReader: DeclaredNamespace = { keys: [], isOpen: true };

/** The keys that applications read from a namespace. */
@Injectable()
export class DeclaredService {
  constructor(
    private readonly client: StoreClient,
    private readonly rows: LiveRows,
    private readonly instances: Instances,
    private readonly builds: DeclaredBuilds,
    private readonly secrets: DeclaredSecrets,
  ) {}

  /** Combines the owning app's retained builds with those of other running readers that the caller can view. */
  async keys(principal: Principal, id: NamespaceId): Promise<DeclaredKeys> {
    principal.check('viewer', [id]);
    const readers = await this.instances.readers(id.env, [id]);
    const others = [...new Set(readers.map((reader) => reader.id.app))].filter((app) => app !== id.app);
    const viewable = others.filter((app) => principal.may('viewer', { env: id.env, app, namespace: '*' }));
    const apps = [id.app, ...viewable.sort().slice(0, otherAppsMax)];
    const [{ paths }, ...parts] = await Promise.all([
      this.secrets.of(id),
      ...apps.map((app) => this.readBy(principal, id, app, readers)),
    ]);
    const keys = mergeKeys(
      parts.flatMap((part) => part.keys),
      paths,
    );
    const isIncomplete = apps.length <= others.length || keys.length > keysMax;
    const running = [
      ...parts.flatMap((part) => part.readers ?? []),
      ...(isIncomplete ? [unknownReader] : []),
    ];
    return {
      keys: keys.slice(0, keysMax),
      ...combinedOpenness([...parts, { isOpen: isIncomplete }]),
      ...(readers.length > 0 && { readers: distinctReaders(running) }),
    };
  }

  /** The warnings for the values that a release changes. */
  async warnings(
    principal: Principal,
    { id, current }: StoredNamespace,
    after: DocumentText,
  ): Promise<readonly KeyWarning[]> {
    const declared = await this.keys(principal, id);
    if (declared.keys.length === 0 && declared.variables === undefined) return [];
    return warningsFor(declared, current, after);
  }

  /** The keys that a release adds, and that are misspellings of declared ones. */
  async misspellings(
    principal: Principal,
    id: NamespaceId,
    after: DocumentText,
  ): Promise<readonly Misspelling[]> {
    const declared = await this.keys(principal, id);
    if (declared.keys.length === 0 && declared.variables === undefined) return [];
    const current = currentVersion(await readNamespace(this.client, id));
    const released = new Set((current && valuesOf(current))?.keys().map(plainPath));
    const added = [...(valuesOf(after)?.keys() ?? [])].filter((path) => !released.has(plainPath(path)));
    return misspellingsIn(declared, added);
  }

  private async readBy(
    principal: Principal,
    id: NamespaceId,
    app: string,
    readers: readonly Report[],
  ): Promise<DeclaredKeys> {
    const { env } = id;
    const builds = await this.builds.newest({ env, app });
    const access = await this.accessTo(principal, id);
    const own = readers.filter((one) => one.id.app === app);
    // The build of an unsupported instance may read more keys than it declares.
    const reported = new Set(own.map(({ row }) => (row.isUnsupported ? undefined : row.build)));
    const running = new Set([...reported].map((build) => buildKey({ env, app }, build)));
    const keys = new Map<string, DeclaredKey>();
    const current: Omit<DeclaredNamespace, 'keys'>[] = [];
    const active: DeclaredNamespace[] = [];
    let isNewest = true;
    for (const { key, row } of builds) {
      const read = [...(row?.namespaces ?? [])].filter(([name]) => access(name) !== 'unrelated');
      if (read.length === 0) continue;
      if (running.has(key))
        active.push(
          ...read.map(([name, declared]) => (access(name) === 'hidden' ? unknownReader : declared)),
        );
      // An opaque reader stops counting when its build is replaced, while keys count until the build expires.
      const isCurrent = running.delete(key) || isNewest;
      isNewest = false;
      if (isCurrent)
        current.push(
          ...read.map(([name, declared]) => (access(name) === 'hidden' ? { isOpen: true } : declared)),
        );
      for (const one of read.flatMap(([name, declared]) =>
        access(name) === 'hidden' ? [] : declared.keys,
      )) {
        if (keys.size <= keysMax && !keys.has(one.path))
          keys.set(one.path, app === id.app ? one : { ...one, secret: false });
      }
    }
    // The keys of the remaining builds are unknown.
    if (running.size > 0) active.push(unknownReader);
    return {
      keys: [...keys.values()],
      ...combinedOpenness([...current, { isOpen: running.size > 0 }]),
      readers: active,
    };
  }

  /** Classifies a declared namespace. Its classes read `id` when it is `id` or extends it. */
  private async accessTo(
    principal: Principal,
    id: NamespaceId,
  ): Promise<(name: string) => 'viewable' | 'hidden' | 'unrelated'> {
    const { entries } = await this.rows.view('config');
    const own = formatRef(id);
    return (name) => {
      if (name === own) return 'viewable';
      const ref = refOf(name);
      const row = ref && entries.get(currentKey({ ...ref, env: id.env }))?.value.row;
      if (row === undefined || !('extends' in row) || !row.extends.map(formatRef).includes(own))
        return 'unrelated';
      return principal.may('viewer', { ...ref, env: id.env }) ? 'viewable' : 'hidden';
    };
  }
}

/** Keeps only the paths of keys, because another build may have declared a default as secret. */
function distinctReaders(readers: readonly DeclaredNamespace[]): readonly DeclaredNamespace[] {
  const reduced = readers.map((reader) => ({ ...reader, keys: reader.keys.map(({ path }) => ({ path })) }));
  const distinct = [...new Map(reduced.map((reader) => [JSON.stringify(reader), reader])).values()];
  return distinct.length > readersMax ? [...distinct.slice(0, readersMax), unknownReader] : distinct;
}

/** Adds each document's warnings, as far as preflight has not superseded them. */
export function withWarnings(
  documents: readonly ReleasedDocument[],
  found: readonly (readonly KeyWarning[])[],
  preflight: Preflight | undefined,
): readonly ReleasedDocument[] {
  return documents.map((document, at) => {
    const warnings = warningsAfter(preflight, found[at] ?? []);
    return warnings.length === 0 ? document : { ...document, warnings };
  });
}
