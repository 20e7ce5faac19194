import { type Entry } from '@conclave/client';
import {
  type AuditRow,
  type ConfigValue,
  currentKey,
  decodeAudit,
  decodeCurrent,
  decodeRelease,
  encodeNumber,
  formatRef,
  isSealed,
  type NamespaceId,
  type NamespaceRef,
  namesOfActor,
  parseCenterKey,
  parseKey,
  releaseKey,
  type ReleaseRow,
  valuesOf,
} from '@conclave/config-model';
import { placesOf } from '../../platform/audit-log/audit-readers.js';
import { unpackPaths } from '../../platform/audit-log/changed-paths.js';
import { changedValues } from '../../platform/namespace/changed-values.js';
import { type IndexedAudit } from './entities/indexed-audit.js';
import { type IndexedChange } from './entities/indexed-change.js';
import { type IndexedText } from './entities/indexed-text.js';

/** The rows that are made from one key of the store. */
export interface IndexedRows {
  readonly texts: readonly Omit<IndexedText, 'id'>[];
  readonly changes: readonly Omit<IndexedChange, 'id'>[];
  readonly audits: readonly Omit<IndexedAudit, 'id'>[];
}

/** Reads a release; undefined when it is no longer kept. */
export type ReadRelease = (id: NamespaceId, number: bigint) => Promise<ReleaseRow | undefined>;

/** An entry of a PostgreSQL index holds about 2,700 bytes. Longer paths are still found through `folded`. */
const nameLengthMax = 500;

const nothing: IndexedRows = { texts: [], changes: [], audits: [] };

/**
 * Makes the rows for one key. They depend only on the store, so a new index has the same rows as an old one.
 *
 * @param releaseOf reads a release. It is needed when the document is only there, and to compare with the
 * previous release.
 * @throws ConfigModelError (rejects) for a row that this program cannot read.
 */
export async function indexedRows(
  { key, text, modRevision }: Pick<Entry, 'key' | 'text' | 'modRevision'>,
  releaseOf: ReadRelease,
): Promise<IndexedRows> {
  const parsed = parseKey(key) ?? parseCenterKey(key);
  switch (parsed?.kind) {
    case 'current':
      return { ...nothing, texts: await valueTexts(parsed.id, text, releaseOf) };
    case 'release':
      return releaseRows(parsed.id, decodeRelease(text), releaseOf);
    case 'audit':
      return auditRows(key, parsed.entry, encodeNumber(modRevision), decodeAudit(text));
    default:
      return nothing;
  }
}

async function valueTexts(
  id: NamespaceId,
  text: string,
  releaseOf: ReadRelease,
): Promise<IndexedRows['texts']> {
  const { content, format, release } = decodeCurrent(text);
  const document = content === undefined ? await releaseOf(id, release) : { content, format };
  const values = (document && valuesOf(document)) ?? new Map<string, ConfigValue>();
  return [...values].map(([path, value]) =>
    textRow({ source: currentKey(id), kind: 'value', id, path, release, text: searchableText(value) }),
  );
}

async function releaseRows(id: NamespaceId, row: ReleaseRow, releaseOf: ReadRelease): Promise<IndexedRows> {
  const { number, comment, group, basedOn } = row;
  const source = releaseKey(id, number);
  // All releases of a transaction have the same comment. Only the first namespace gets a row for it.
  const first = group === undefined ? undefined : [...group.keys()].sort()[0];
  const isFound = comment !== '' && (first === undefined || first === formatRef(id));
  const texts = isFound
    ? [textRow({ source, kind: 'release', id, path: '', release: number, text: comment })]
    : [];
  // The audit entry has the paths of such a release, and outlasts it.
  if (row.diff !== undefined) return { ...nothing, texts };
  const noted = [...(row.changes?.keys() ?? [])];
  // Releases without a draft, such as rollbacks, have no notes. Their changes are found by comparing with the
  // previous release.
  const former = noted.length > 0 || basedOn === 0n ? undefined : await releaseOf(id, basedOn);
  const isKnown = noted.length > 0 || basedOn === 0n || former !== undefined;
  const paths = noted.length > 0 || !isKnown ? noted : changedValues(former, row).map(({ path }) => path);
  const compared = former === undefined ? '' : releaseKey(id, basedOn);
  const place = { source, compared, ...id, release: encodeNumber(number) };
  return {
    ...nothing,
    texts,
    changes: paths.map((path) => ({ ...place, path: storable(path.toLowerCase()) })),
  };
}

function auditRows(source: string, entry: string, revision: string, row: AuditRow): IndexedRows {
  const about = { entry, revision, action: storable(row.action) };
  const places = placesOf(row).map(({ env = '', app = '', namespace = '', release }) => ({
    source,
    env: storable(env),
    app: storable(app),
    namespace: storable(namespace),
    release: release === undefined ? '' : encodeNumber(release),
  }));
  const changed = row.paths === undefined ? undefined : unpackPaths(row.paths);
  const changes = places.flatMap((place) => {
    const paths = changed?.get(formatRef(place)) ?? [];
    return paths.length === 0
      ? []
      : [{ ...place, compared: '', path: storable(paths.join('\n').toLowerCase()) }];
  });
  const audits = places.map((place) => ({ ...place, ...about, actor: actorsOf(row, place) }));
  return { ...nothing, changes, audits };
}

/** A row has only the editors of its own namespace, so the user filter reveals none of another. */
function actorsOf({ by, editors, approvedBy }: AuditRow, place: NamespaceRef): string {
  const edited = editors === undefined ? [] : (editors[formatRef(place)] ?? []);
  return storable([...namesOfActor(by), ...edited, approvedBy ?? ''].join('\n').toLowerCase());
}

interface FoundText {
  readonly source: string;
  readonly kind: IndexedText['kind'];
  readonly id: NamespaceId;
  readonly path: string;
  readonly release: bigint;
  readonly text: string;
}

function textRow({ source, kind, id, path, release, text }: FoundText): IndexedRows['texts'][number] {
  const name = path.toLowerCase();
  const folded = `${id.app}/${id.namespace} ${name} ${text}`.toLowerCase();
  return {
    source,
    kind,
    ...id,
    path: storable(path),
    release: encodeNumber(release),
    text: storable(text),
    name: storable(name.slice(0, nameLengthMax)),
    folded: storable(folded),
  };
}

/** The searchable text of a value. Sealed values are left out. */
export function searchableText(value: ConfigValue): string {
  const text = typeof value === 'string' ? value : JSON.stringify(value);
  return isSealed(text) ? '' : text;
}

/** PostgreSQL cannot store the character NUL in text, so it is replaced. */
export function storable(text: string): string {
  return text.replaceAll('\0', '\uFFFD');
}
