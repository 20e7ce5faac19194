import { familyOf, isImportableName, parseRef, refText } from '@conclave/config-model';
import { allows, type Grant } from '../access.js';
import { type NamespaceSummary } from '../catalogue.js';
import { type CenterClient } from '../center-client.js';
import { CenterError, type FailureCode } from '../failure.js';
import { type NamespaceName, type NamespaceState } from '../namespace.js';
import { type ArchivedDocument, DocumentRejection, type ListedFile } from './archived-document.js';
import { type ConvertedDocument, convertDocument } from './convert-document.js';
import { ExistingNames } from './existing-names.js';

export interface PlanOptions {
  /** The environment of documents that do not name one. */
  readonly env: string;
  /** Allows missing environments, apps and namespaces to be created. */
  readonly create?: boolean | undefined;
  readonly onProgress?: (done: number, total: number) => void;
}

/** The outcome of the import for one document. */
export interface ImportedDocument extends NamespaceName {
  readonly file: string;
  /**
   * `new`: the namespace had no content. `changed`: its draft now has this content. `same`: it already had
   * this content.
   */
  readonly outcome: 'new' | 'changed' | 'same';
}

/** A document in the form in which it will be saved. */
export interface PlannedDocument extends Omit<ArchivedDocument, 'env'>, ImportedDocument {
  readonly notices: readonly string[];
  /** What the plan saw. If the draft changes before the write, the write is a conflict. */
  readonly seen: string;
  readonly basedOn: string;
  /** The bases that the current release does not extend yet. Existing links stay valid. */
  readonly newBases?: readonly string[];
}

export interface RejectedDocument extends ListedFile {
  /** Absent when the file itself is the cause. */
  readonly code?: FailureCode;
}

export interface ImportPlan {
  readonly documents: readonly PlannedDocument[];
  readonly rejected: readonly RejectedDocument[];
}

type Located = ArchivedDocument & NamespaceName;

const descriptionMax = 1_000;
/** These concern one document. Any other failure would repeat for the following ones. */
const documentFailures: readonly FailureCode[] = ['invalid', 'not-found', 'conflict', 'forbidden'];

/** The second step of an import: validates every document and compares it with the config center. Writes nothing. */
export async function planImport(
  center: CenterClient,
  documents: readonly ArchivedDocument[],
  options: PlanOptions,
): Promise<ImportPlan> {
  const names = await ExistingNames.read(center);
  const located = documents.map((document): Located => {
    const env = document.env ?? options.env;
    return { ...document, env: document.exported === undefined ? names.envNamed(env) : env };
  });
  const files = new Map<string, string[]>();
  // Two files are enough to report a duplicate.
  for (const each of located)
    files.set(keyOf(each), [each.file, ...(files.get(keyOf(each)) ?? []).slice(0, 1)]);
  const planned = new Map<string, PlannedDocument>();
  const rejected: RejectedDocument[] = [];
  for (const [at, document] of located.entries()) {
    try {
      checkName(document, files.get(keyOf(document)) ?? []);
      planned.set(keyOf(document), await planDocument(center, names, document, options.create ?? false));
    } catch (error) {
      rejected.push(rejectionOf(document.file, error));
    }
    options.onProgress?.(at + 1, located.length);
  }
  const { grants } = await center.session();
  // Rejecting a document can remove the base of another.
  for (let before = -1; before !== planned.size;) {
    before = planned.size;
    for (const [key, document] of planned) {
      const reason = await baseProblem(document, planned, names, grants);
      if (reason === undefined) continue;
      planned.delete(key);
      rejected.push({ file: document.file, reason });
    }
  }
  return { documents: [...planned.values()], rejected };
}

/** Rethrows an error that does not concern a single document. */
export function rejectionOf(file: string, error: unknown): RejectedDocument {
  if (error instanceof DocumentRejection) return { file, reason: error.message };
  if (!(error instanceof CenterError) || !documentFailures.includes(error.code)) throw error;
  return { file, reason: error.message, code: error.code };
}

function keyOf({ env, app, namespace }: NamespaceName): string {
  return JSON.stringify([env, app, namespace]);
}

function checkName({ file, env, app, namespace }: Located, files: readonly string[]): void {
  if (![env, app, namespace].every(isImportableName))
    throw new DocumentRejection("a name must have 1 to 255 bytes, and be neither '.' nor '..'; rename it");
  if (files.length > 1) {
    const other = files.find((each) => each !== file) ?? file;
    throw new DocumentRejection(`${other} is the same namespace; keep one of them`);
  }
}

async function planDocument(
  center: CenterClient,
  names: ExistingNames,
  document: Located,
  create: boolean,
): Promise<PlannedDocument> {
  const { env, app, namespace } = document;
  const summary = await names.find(env, document);
  const state = (await names.has(document)) ? await center.namespace({ env, app, namespace }) : undefined;
  const there = state?.draft ?? state?.current ?? undefined;
  const matches = ({ format, content }: Pick<ArchivedDocument, 'format' | 'content'>): boolean =>
    there?.content === content &&
    there.format === format &&
    (document.extends === undefined || there.extends.join('\n') === document.extends.join('\n'));
  const seen = { seen: state?.draft?.revision ?? '0', basedOn: state?.current?.release ?? '0' };
  const notices = [...(document.notices ?? []), ...visibilityNotices(document, summary)];
  // A release that an earlier version accepted is left as it is.
  if (state?.draft === null && matches(document)) return { ...document, ...seen, notices, outcome: 'same' };
  const converted = convertDocument(document, document.exported !== undefined);
  const { format, content } = converted;
  if (matches(converted)) return { ...document, ...seen, format, content, notices, outcome: 'same' };
  if (format === 'text') checkText(converted, document, summary, state);
  if (state === undefined && !create) {
    const missing = names.hasEnv(env) ? `namespace ${refText(document)}` : `environment '${env}'`;
    throw new CenterError({
      code: 'not-found',
      message: `${missing} does not exist; create it, or add --create`,
    });
  }
  notices.push(...converted.notices, ...changeNotices(converted, state));
  const description = [...(document.description ?? '')];
  if (description.length > descriptionMax)
    notices.push(`its description was cut to ${descriptionMax} characters`);
  return {
    ...document,
    ...(description.length === 0 ? {} : { description: description.slice(0, descriptionMax).join('') }),
    ...(format === 'text' ? { extends: [] } : {}),
    ...seen,
    format,
    content,
    notices,
    newBases: (document.extends ?? []).filter((base) => state?.current?.extends.includes(base) !== true),
    outcome: there === undefined ? 'new' : 'changed',
  };
}

/** An application that reads keys from a namespace would fall back to its defaults if that became text. */
function checkText(
  { textReason }: ConvertedDocument,
  document: Located,
  summary: NamespaceSummary | undefined,
  state: NamespaceState | undefined,
): void {
  if (textReason !== undefined && (document.extends ?? []).length > 0)
    throw new DocumentRejection(`${textReason}; as text, it could not extend another namespace`);
  // A draft that was never releasable has no readers.
  const there = state?.current ?? (state?.draft?.problem === undefined ? state?.draft : { format: 'text' });
  const format = there?.format ?? (textReason === undefined ? undefined : summary?.format) ?? 'text';
  if (format === 'text') return;
  throw new DocumentRejection(
    `${textReason ?? 'the file is text'}; ${refText(document)} is ${format}, and turning it into text would reset ` +
      'its readers to their defaults; fix the file, or import it under a new name',
  );
}

function changeNotices(
  { format, content, textReason }: ConvertedDocument,
  state: NamespaceState | undefined,
): string[] {
  const { draft = null, current = null } = state ?? {};
  return [
    ...(textReason === undefined ? [] : [`imported as text, without keys (${textReason})`]),
    ...(current === null || current.format === format
      ? []
      : [`changes the format from ${current.format} to ${format}`]),
    ...(content.trim() === '' && (current?.content.trim() ?? '') !== ''
      ? ['the file is empty, so the draft removes all values']
      : []),
    ...(draft === null ? [] : [`replaces an unreleased draft by ${draft.savedBy.name}`]),
  ];
}

/** Visibility takes effect without a release, so an import sets it only for a new namespace. */
function visibilityNotices({ isPublic }: Located, summary: NamespaceSummary | undefined): string[] {
  if (summary === undefined || isPublic === undefined || isPublic === summary.isPublic) return [];
  return [`the existing namespace stays ${isPublic ? 'private' : 'public'}; change that in its settings`];
}

async function baseProblem(
  document: PlannedDocument,
  planned: ReadonlyMap<string, PlannedDocument>,
  names: ExistingNames,
  grants: readonly Grant[],
): Promise<string | undefined> {
  for (const ref of (document.newBases ?? []).map(parseRef)) {
    // Lists omit what the user cannot view. The config center checks such a base when the draft is saved.
    if (!allows(grants, 'viewer', { env: document.env, ...ref })) continue;
    const stored = await names.find(document.env, ref);
    const imported = planned.get(keyOf({ env: document.env, ...ref }));
    const format = (imported ?? stored)?.format;
    const base = `it extends ${refText(ref)}, which`;
    if (format === undefined) return `${base} does not exist and is not imported; import that first`;
    if (ref.app !== document.app && (stored ?? imported)?.isPublic !== true)
      return `${base} is not public; ask its owner to make it public`;
    if (familyOf(format) !== familyOf(document.format))
      return `${base} is ${format}; ${document.format} cannot extend that format`;
  }
  return undefined;
}
