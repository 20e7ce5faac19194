import { CenterError, type NamePage, type NameQuery } from '@conclave/center-api';
import {
  encodeSegment,
  isImportableName,
  parseScopedKey,
  type Scope,
  type ScopeFolder,
  scopeFolderPrefix,
  scopeOfKey,
  scopePrefix,
  scopesRoot,
} from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { type Principal } from '../../platform/access/principal.js';
import { StoreClient } from '../../platform/runtime/runtime.js';
import { isRejection } from '../../platform/store/store-errors.js';
import { ConfiguredPrefixes } from './configured-prefixes.js';
import { type Scan, scanFolders, type ScanRange } from './folder-scan.js';
import { canView } from './name-access.js';
import { type StoredName } from './stored-names.js';

const pageDefault = 50;

export interface FoundNames {
  readonly names: readonly StoredName[];
  readonly incomplete: readonly string[];
}

/** Finds the locks, elections and services that a caller can view. It reads on demand and watches nothing. */
@Injectable()
export class NameFinder {
  private readonly running = new Map<string, { readonly scan: Promise<Scan>; next?: Promise<Scan> }>();

  constructor(
    private readonly client: StoreClient,
    private readonly prefixes: ConfiguredPrefixes,
  ) {}

  async find(principal: Principal, query: NameQuery, folders: readonly ScopeFolder[]): Promise<FoundNames> {
    const ranges = await this.rangesOf(principal, query, folders);
    const scans = await Promise.all(ranges.map((range) => this.scan(range)));
    const words = (query.text ?? '').toLowerCase().split(/\s+/).filter(Boolean);
    const viewable = new Map<Scope, boolean>();
    const isWanted = (name: StoredName): boolean => {
      if (!viewable.has(name.scope)) viewable.set(name.scope, canView(principal, name.scope));
      return viewable.get(name.scope) === true && matches(name, words);
    };
    return {
      names: ([] as StoredName[]).concat(...scans.map(({ names }) => names.filter(isWanted))),
      incomplete: ranges.filter((_, at) => scans[at]?.isComplete !== true).map(({ prefix }) => prefix),
    };
  }

  /** A team's ranges contain only its own apps, so the keys of other teams never affect its response. */
  async rangesOf(
    principal: Principal,
    { env, app }: NameQuery,
    folders: readonly ScopeFolder[],
  ): Promise<readonly ScanRange[]> {
    const envPrefix = `${scopesRoot}${encodeSegment(env, 'env')}/`;
    if (app === undefined) principal.checkAnyRole();
    else principal.check('viewer', [{ env, app }]);
    const apps = new Set(app === undefined ? principal.grants.map((grant) => grant.app) : [app]);
    const scoped =
      app === undefined && principal.may('viewer', { env, app: '*' })
        ? [envPrefix]
        : [...apps]
            .filter((each) => isImportableName(each) && principal.may('viewer', { env, app: each }))
            .map((each) => scopePrefix({ kind: 'app', env, app: each }));
    const hasGlobal = app === undefined && canView(principal, { kind: 'global' });
    const global = (hasGlobal ? ['', ...(await this.prefixes.read())] : []).flatMap((keyPrefix) =>
      folders.map((folder) => ({
        prefix: scopeFolderPrefix({ kind: 'global', keyPrefix }, folder),
        keyPrefix,
        folders,
      })),
    );
    return [...scoped.map((prefix) => ({ prefix, keyPrefix: '', folders })), ...global];
  }

  /**
   * One scan of a range runs at a time. Requests that arrive during it share the next one, so each response is
   * current, and many open pages cannot multiply the load.
   */
  scan(range: ScanRange): Promise<Scan> {
    const id = `${range.folders.join()} ${range.prefix}`;
    const current = this.running.get(id);
    if (current !== undefined) {
      const again = (): Promise<Scan> => this.scan(range);
      return (current.next ??= current.scan.then(again, again));
    }
    const scan = scanFolders(this.client.kv, range)
      .catch((error: unknown) => {
        // The user of a standalone center may have permission for /conclave/ only.
        if (isRejection(error, 'PermissionDenied')) return { names: [], isComplete: false };
        throw error;
      })
      .finally(() => this.running.delete(id));
    this.running.set(id, { scan });
    return scan;
  }

  /**
   * Reads the keys of one lock or election.
   *
   * @param check Authorizes the caller. It runs first, so that errors do not reveal the configured prefixes.
   * @throws CenterError `not-found` for an ID outside the wanted folders.
   */
  async read(
    id: string,
    folders: readonly ScopeFolder[],
    check: (scope: Scope) => void,
  ): Promise<StoredName> {
    const prefix = `${id}/`;
    const scope = scopeOfKey(prefix);
    check(scope ?? { kind: 'global' });
    const key = ['', ...(scope === undefined ? await this.prefixes.read() : [])]
      .map((keyPrefix) => parseScopedKey(prefix, keyPrefix))
      .find((each) => each?.rest === '' && folders.includes(each.folder));
    if (key === undefined) {
      const message =
        `'${id}' is not a name in the ${folders.join(' or ')} folder of a scope or configured key prefix; ` +
        'nothing was changed; use an ID from the list, or add the prefix with `conclave locks add-prefix`';
      throw new CenterError({ code: 'not-found', message });
    }
    const { entries } = await this.client.kv.range(prefix, { prefix: true, keysOnly: true });
    return { scope: key.scope, folder: key.folder, name: key.name, prefix, entries };
  }
}

function matches({ name, scope }: StoredName, words: readonly string[]): boolean {
  if (words.length === 0) return true;
  const owner = scope.kind === 'app' ? scope.app : scope.kind === 'global' ? (scope.keyPrefix ?? '') : '';
  const text = `${name} ${owner}`.toLowerCase();
  return words.every((word) => text.includes(word));
}

/** The first items in key order. Input that is nearly sorted costs one comparison per item. */
function firstAfter<Found>(
  found: readonly Found[],
  after: string,
  count: number,
  keyOf: (found: Found) => string,
): Found[] {
  const sorted = (items: Found[]): Found[] =>
    items.sort((a, b) => (keyOf(a) < keyOf(b) ? -1 : 1)).slice(0, count);
  let first: Found[] = [];
  let bound: string | undefined;
  for (const each of found) {
    const key = keyOf(each);
    if ((bound !== undefined && key > bound) || key <= after || first.push(each) < 2 * count) continue;
    first = sorted(first);
    bound = keyOf(first.at(-1)!);
  }
  return sorted(first);
}

/** Selects one page, and loads the details of only its items. */
export async function pageOf<Found, Item>(
  found: readonly Found[],
  {
    after = '',
    limit = pageDefault,
    incomplete,
  }: Pick<NameQuery, 'after' | 'limit'> & Pick<FoundNames, 'incomplete'>,
  keyOf: (found: Found) => string,
  load: (page: readonly Found[]) => Promise<readonly Item[]>,
): Promise<NamePage<Item>> {
  const rest = firstAfter(found, after, limit + 1, keyOf);
  const next = rest.length > limit ? { next: keyOf(rest[limit - 1]!) } : {};
  return { items: await load(rest.slice(0, limit)), total: found.length, ...next, incomplete };
}
