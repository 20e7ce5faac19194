import {
  byteLength,
  type DocumentFormat,
  type DocumentText,
  draftBytesMax,
  familyOf,
  isImportableName,
  objectName,
  parseRef,
  plainPath,
  refText,
  valuesOf,
  wholeDocument,
} from '@conclave/config-model';
import { allows, type Grant } from '../access.js';
import { type NamespaceSummary } from '../catalogue.js';
import { type CenterClient } from '../center-client.js';
import { CenterError, type FailureCode } from '../failure.js';
import { InheritedSecrets } from '../inherited-secrets.js';
import { type NamespaceName, type NamespaceState } from '../namespace.js';
import { type ArchivedDocument, DocumentRejection, type RejectedDocument } from './archived-document.js';
import { mapConcurrently } from './concurrent-requests.js';
import {
  checkVisibleKeys,
  type ConvertedDocument,
  convertDocument,
  withValuesOnly,
} from './convert-document.js';
import { checkNotEmptied, checkOtherAuthors } from './draft-guards.js';
import { inFormat } from './env-document.js';
import { ExistingNames } from './existing-names.js';
import { withIncludedSecrets } from './included-secrets.js';
import { checkUnreadableSecrets } from './omitted-secrets.js';
import { checkRole } from './permissions.js';
import { keptSecretsNotice, pathsNotice, withSecrets } from './planned-secrets.js';
import { chooseSecrets, type ChosenSecrets, type SecretOptions } from './secret-choices.js';
import { type Comparison, StoredComparison } from './stored-comparison.js';

export interface PlanOptions extends SecretOptions {
  /** The environment of documents that do not name one. */
  readonly env: string;
  /** Allows missing environments, apps and namespaces to be created. */
  readonly create?: boolean | undefined;
  /** Replaces drafts that have changes by other authors. */
  readonly overwrite?: boolean | undefined;
  /** Also compares each document with its current release. */
  readonly compareReleases?: boolean | undefined;
  /** The plan will not be written, so it needs only the permission to view, and may have missing names. */
  readonly isReadOnly?: boolean | undefined;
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
  /** The paths of the secrets that the file omits, and that the import keeps. */
  readonly keptSecrets?: readonly string[];
  /** How the file compares with the current release, if the plan was asked for that. */
  readonly release?: Comparison;
}

/** A document in the form in which it will be saved. */
export interface PlannedDocument extends Omit<ArchivedDocument, 'env'>, ImportedDocument {
  readonly notices: readonly string[];
  /** What the plan saw. If the draft changes before the write, the write is a conflict. */
  readonly seen: string;
  readonly basedOn: string;
  /** The bases that the current release does not extend yet. Existing links stay valid. */
  readonly newBases?: readonly string[];
  /** Present when the draft extends a namespace that the user cannot view. The config center keeps its secrets. */
  readonly hasHiddenBases?: true;
  /** Absent when the document is unchanged, or the plan is read-only. */
  readonly secretChoices?: ChosenSecrets['choices'];
  /**
   * Present when only the config center may know whether the secrets change. It keeps the ciphertext of an unchanged
   * secret, so the document was unchanged if the saved draft has this content.
   */
  readonly unchanged?: { readonly content: string; readonly notices: readonly string[] };
}

export interface ImportPlan {
  readonly documents: readonly PlannedDocument[];
  readonly rejected: readonly RejectedDocument[];
}

type Located = ArchivedDocument & NamespaceName;

interface Planning {
  readonly center: CenterClient;
  readonly names: ExistingNames;
  readonly grants: readonly Grant[];
  readonly create: boolean;
  readonly overwrite: boolean;
  /** The name under which the config center records the caller's changes. */
  readonly author: string | undefined;
  readonly secrets: SecretOptions;
  readonly compareReleases: boolean;
  readonly isReadOnly: boolean;
}

/** What the config center has for one document. */
interface Target {
  readonly summary: NamespaceSummary | undefined;
  readonly state: NamespaceState | undefined;
  readonly stored: StoredComparison;
  readonly inherited: InheritedSecrets;
  readonly hasHiddenBases: boolean;
}

const descriptionMax = 1_000;
/** Room for the key and the author of a stored draft. */
const draftOverheadBytes = 8_192;
/** These concern one document. Any other failure would repeat for the following ones. */
const documentFailures: readonly FailureCode[] = [
  'invalid',
  'not-found',
  'already-exists',
  'conflict',
  'forbidden',
];

/** The second step of an import: validates every document and compares it with the config center. Changes nothing. */
export async function planImport(
  center: CenterClient,
  documents: readonly ArchivedDocument[],
  options: PlanOptions,
): Promise<ImportPlan> {
  const [names, { grants, user }] = await Promise.all([ExistingNames.read(center), center.session()]);
  const planning = {
    center,
    names,
    grants,
    create: options.create ?? false,
    overwrite: options.overwrite ?? false,
    author: user ?? center.authorName,
    secrets: options,
    compareReleases: options.compareReleases ?? false,
    isReadOnly: options.isReadOnly ?? false,
  };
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
  let done = 0;
  const outcomes = await mapConcurrently(located, async (document) => {
    try {
      checkName(document, files.get(keyOf(document)) ?? []);
      return { plan: await planDocument(planning, document) };
    } catch (error) {
      return { rejection: rejectionOf(document.file, error) };
    } finally {
      done += 1;
      options.onProgress?.(done, located.length);
    }
  });
  for (const { plan, rejection } of outcomes) {
    if (plan === undefined) rejected.push(rejection);
    else planned.set(keyOf(plan), plan);
  }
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
  if (error instanceof DocumentRejection) return error.listed(file);
  if (!(error instanceof CenterError) || !documentFailures.includes(error.code)) throw error;
  return {
    file,
    reason: error.message,
    code: error.code,
    ...(error.reason && { failureReason: error.reason }),
  };
}

function keyOf({ env, app, namespace }: NamespaceName): string {
  return JSON.stringify([env, app, namespace]);
}

function checkName({ file, env, app, namespace }: Located, files: readonly string[]): void {
  if (![env, app, namespace].every(isImportableName))
    throw new DocumentRejection("a name must have 1 to 255 bytes, and be neither '.' nor '..'; rename it");
  if (files.length > 1) {
    const other = files.find((each) => each !== file) ?? file;
    throw new DocumentRejection(
      `${other} is the same namespace in ${env}; keep one of them, or move one to another environment's folder`,
    );
  }
}

async function planDocument(planning: Planning, given: Located): Promise<PlannedDocument> {
  const { center, names, grants } = planning;
  const { env, app, namespace } = given;
  if (!allows(grants, 'viewer', given)) checkEditor(grants, given);
  const summary = await names.find(env, given);
  const state = (await names.has(given)) ? await center.namespace({ env, app, namespace }) : undefined;
  const bases = (state?.draft ?? state?.current)?.extends ?? [];
  const formatted = inFormat(withKeptBases(given, bases), state?.format ?? summary?.format);
  const stored = new StoredComparison(center, grants, state);
  const { inherited: values, hasHiddenBases } = await stored.inheritance('draft');
  const inherited = new InheritedSecrets(values, formatted.extends);
  const document = withIncludedSecrets(formatted, state, inherited);
  const draft = await planDraft(planning, document, { summary, state, stored, inherited, hasHiddenBases });
  const planned = hasHiddenBases ? { ...draft, hasHiddenBases } : draft;
  if (!planning.compareReleases) return planned;
  // The planned text has the secrets of the draft, which may differ from those of the release.
  const file = planned.keptSecrets === undefined ? planned : converted(document);
  const released = withKeptBases(given, state?.current?.extends ?? []);
  const compared = { ...released, format: file.format, content: file.content };
  return { ...planned, release: await stored.compare(compared, 'current') };
}

async function planDraft(planning: Planning, document: Located, target: Target): Promise<PlannedDocument> {
  const { summary, state } = target;
  const there = state?.draft ?? state?.current ?? undefined;
  const hasSettings = (format: DocumentFormat): boolean =>
    there?.format === format &&
    (document.extends === undefined || there.extends.join('\n') === document.extends.join('\n'));
  const matches = ({ format, content }: DocumentText): boolean =>
    there?.content === content && hasSettings(format);
  const seen = { seen: state?.draft?.revision ?? '0', basedOn: state?.current?.release ?? '0' };
  const notices = [...(document.notices ?? []), ...visibilityNotices(document, summary)];
  // A release that an earlier version accepted is left as it is.
  if (state?.draft === null && document.variables === undefined && matches(document))
    return { ...document, ...seen, notices, outcome: 'same' };
  const file = converted(document);
  if (file.format === 'text' && !matches(file)) checkText(document, state);
  const { notices: secretNotices, encrypts, ...text } = withSecrets(file, document, target);
  const { format, content } = text;
  const variables = await compareVariables(document, target);
  const keptNotices = [...notices, ...pathsNotice(keptSecretsNotice, text.keptSecrets ?? [])];
  if (variables === undefined ? matches(text) : variables.state === 'same')
    return { ...document, ...seen, ...text, notices: keptNotices, outcome: 'same' };
  if (!planning.isReadOnly) {
    checkEditor(planning.grants, document);
    checkKeptSecrets(text.keptSecrets ?? [], state);
    checkUnreadableSecrets(text, state);
    if (document.isExportedEmpty !== true) checkNotEmptied(file, text, state);
    if (!planning.overwrite) checkOtherAuthors(text, state, planning.author);
  }
  checkStoredSize(content, document.extends ?? there?.extends ?? []);
  if (state === undefined && !planning.isReadOnly) await checkCreation(planning, document, summary);
  const saved = { ...document, ...text, ...(format === 'text' ? { extends: [] } : {}) };
  const newBases = (document.extends ?? []).filter((base) => state?.current?.extends.includes(base) !== true);
  const secrets = planning.isReadOnly
    ? undefined
    : await chooseSecrets(planning.center, saved, planning.secrets);
  notices.push(
    ...secretNotices,
    ...(secrets?.notices ?? []),
    ...file.notices,
    ...changeNotices(format, state),
  );
  notices.push(...baseNotices(saved, there?.extends ?? []), ...variableNotices(saved, there, variables));
  notices.push(...nullNotices(saved));
  const unchanged = (encrypts || secrets?.replacesSecret === true || target.hasHiddenBases) &&
    there !== undefined &&
    hasSettings(format) && { unchanged: { content: there.content, notices: keptNotices } };
  const outcome = there === undefined ? 'new' : 'changed';
  return withShortDescriptions({
    ...saved,
    ...seen,
    ...unchanged,
    ...(secrets && { secretChoices: secrets.choices }),
    notices,
    newBases,
    outcome,
  });
}

function converted(document: Located): ConvertedDocument {
  const file = convertDocument(document, document.exported !== undefined);
  if (document.exported === undefined) checkVisibleKeys(file);
  return document.isConfidential === true ? withValuesOnly(file) : file;
}

/** The text of a `.env` file is not stored, so only its values can show that it is unchanged. */
async function compareVariables(
  document: Located,
  { state, stored }: Target,
): Promise<Comparison | undefined> {
  if (document.variables === undefined) return undefined;
  if (state?.draft?.problem !== undefined) return { state: 'differs' };
  return stored.compare(document, state?.draft === null ? 'current' : 'draft');
}

function variableNotices(
  saved: DocumentText,
  there: DocumentText | undefined,
  comparison: Comparison | undefined,
): readonly string[] {
  if (comparison === undefined || there === undefined) return [];
  const remaining = new Set([...(valuesOf(saved)?.keys() ?? [])].map(plainPath));
  const removed = [...(valuesOf(there)?.keys() ?? [])].map(plainPath).filter((path) => !remaining.has(path));
  return pathsNotice('removes the keys that the file omits', removed);
}

/** The draft keeps a `null`, but no application receives it. Lists are single values, and keep theirs. */
function nullNotices(saved: DocumentText): readonly string[] {
  const paths = [...(valuesOf(saved) ?? [])].flatMap(([path, value]) =>
    value === null ? [plainPath(path)] : [],
  );
  return pathsNotice('null removes a key, so applications do not receive these', paths);
}

/** An import resolves all conflicts in favor of the file, but the file says nothing about a secret that it omits. */
function checkKeptSecrets(kept: readonly string[], state: NamespaceState | undefined): void {
  const conflict = state?.draft?.conflicts?.find(({ path }) =>
    kept.some(
      (secret) => path === wholeDocument || `${plainPath(secret)}.`.startsWith(`${plainPath(path)}.`),
    ),
  );
  if (conflict === undefined) return;
  throw new DocumentRejection(
    `it omits secrets, and the draft's value of ${conflict.path || 'the whole document'} conflicts with a newer release; resolve that conflict, or discard the draft`,
  );
}

function checkEditor(grants: readonly Grant[], document: Located): void {
  checkRole(grants, 'editor', document, `edit ${refText(document)} in ${document.env}`);
}

async function checkCreation(
  { names, grants, create }: Planning,
  document: Located,
  summary: NamespaceSummary | undefined,
): Promise<void> {
  const { env, app } = document;
  const deleted = await names.deletedAround(document);
  if (deleted !== undefined) {
    const kind = deleted.kind === 'env' ? 'environment' : deleted.kind;
    const message = `the ${kind} '${objectName(deleted)}' is deleted; remove the file, or use \`conclave config ${deleted.kind}\` to restore or purge it`;
    throw new CenterError({ code: create ? 'already-exists' : 'not-found', reason: 'deleted', message });
  }
  const missing = names.hasEnv(env) ? `namespace ${refText(document)}` : `environment '${env}'`;
  if (!create) {
    const message = `${missing} does not exist; create it, or add --create`;
    throw new CenterError({ code: 'not-found', message });
  }
  if (!names.hasEnv(env)) checkRole(grants, 'admin', {}, `create ${missing}`);
  if (summary === undefined) checkRole(grants, 'admin', { app }, `create ${missing}`);
}

/** A draft is stored as JSON, where a control character takes six bytes. */
function checkStoredSize(content: string, bases: readonly string[]): void {
  const bytes = byteLength(JSON.stringify([content, bases]));
  const limit = draftBytesMax - draftOverheadBytes;
  if (bytes <= limit) return;
  throw new DocumentRejection(
    `with its control characters escaped, it has ${bytes} bytes and exceeds the limit of ${limit}; split it into several namespaces`,
  );
}

function withShortDescriptions(document: PlannedDocument): PlannedDocument {
  const { description, exported, notices } = document;
  const cut = (text: string): string => [...text].slice(0, descriptionMax).join('');
  const appDescription = exported?.appDescription;
  if ([description, appDescription].every((text = '') => cut(text) === text)) return document;
  return {
    ...document,
    ...(description === undefined ? {} : { description: cut(description) }),
    ...(appDescription === undefined
      ? {}
      : { exported: { ...exported, appDescription: cut(appDescription) } }),
    notices: [...notices, `a description was cut to ${descriptionMax} characters`],
  };
}

/** Keeps the existing bases that the source says nothing about, and their order. */
function withKeptBases(document: Located, existing: readonly string[]): Located {
  const { extends: inferred, replacedBases } = document;
  if (inferred === undefined || replacedBases === undefined) return document;
  const kept = existing.filter((base) => inferred.includes(base) || !replacedBases.includes(base));
  return { ...document, extends: [...new Set([...kept, ...inferred])] };
}

function baseNotices({ extends: bases }: Located, existing: readonly string[]): string[] {
  if (bases === undefined) return [];
  const removed = existing.filter((base) => !bases.includes(base)).map(parseRef);
  return removed.map((ref) => `no longer extends ${refText(ref)}`);
}

/** An application that reads keys from a namespace would fall back to its defaults if that became text. */
function checkText(document: Located, state: NamespaceState | undefined): void {
  // A draft that was never releasable has no readers.
  const there = state?.current ?? (state?.draft?.problem === undefined ? state?.draft : undefined);
  const format = there?.format ?? 'text';
  if (format === 'text') return;
  throw new DocumentRejection(
    `the file is text; ${refText(document)} is ${format}, and turning it into text would reset ` +
      'its readers to their defaults; fix the file, or import it under a new name',
  );
}

function changeNotices(format: DocumentFormat, state: NamespaceState | undefined): string[] {
  const { draft = null, current = null } = state ?? {};
  const former = [current, draft].find((each) => each !== null && each.format !== format)?.format;
  return [
    ...(former === undefined ? [] : [`changes the format from ${former} to ${format}`]),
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
    const stored = await names.find(document.env, ref);
    const imported = planned.get(keyOf({ env: document.env, ...ref }));
    const format = (imported ?? stored)?.format;
    const base = `it extends ${refText(ref)}, which`;
    // Lists omit private namespaces that the user cannot view, so those look like missing ones.
    if (format === undefined && allows(grants, 'viewer', { env: document.env, ...ref }))
      return `${base} does not exist and is not imported; import that first`;
    const isShared = ref.app === document.app || (stored ?? imported)?.isPublic === true;
    if (!isShared && !(await names.isApproved(document, ref)))
      return `${base} is not public; ask its owner to make it public`;
    if (format === undefined) continue;
    if (familyOf(format) !== familyOf(document.format))
      return `${base} is ${format}; ${document.format} cannot extend that format`;
  }
  return undefined;
}
