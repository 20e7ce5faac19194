import { type Env } from '../catalogue.js';
import { type CenterClient } from '../center-client.js';
import { CenterError } from '../failure.js';
import { type ArchivedDocument, type RejectedDocument } from './archived-document.js';
import { mapConcurrently } from './concurrent-requests.js';
import { ExistingNames } from './existing-names.js';
import {
  type ImportedDocument,
  type ImportPlan,
  planImport,
  type PlannedDocument,
  rejectionOf,
} from './import-plan.js';
import { pathsNotice } from './planned-secrets.js';
import { type SecretOptions } from './secret-choices.js';

export interface ImportOptions extends SecretOptions {
  /** The environment of documents that do not name one. */
  readonly env: string;
  /** Reports the outcome without writing anything. */
  readonly dryRun?: boolean;
  /** Creates missing environments, apps and namespaces. */
  readonly create?: boolean;
  /** Replaces drafts that have changes by other authors. */
  readonly overwrite?: boolean;
  /** Called after each document with the number of finished ones. */
  readonly onDone?: (done: number) => void;
}

/**
 * The last step of an import: saves the planned documents as drafts, without releasing them. Returns the plan with
 * the documents that the config center rejected moved to `rejected`. An interrupted import can be run again.
 */
export async function writeImport(
  center: CenterClient,
  plan: ImportPlan,
  onProgress?: (done: number, total: number) => void,
  onEnvCreated?: (env: Env) => void,
): Promise<ImportPlan> {
  const names = await ExistingNames.read(center);
  const pending = plan.documents.filter(({ outcome }) => outcome !== 'same');
  const failed = new Map<PlannedDocument, RejectedDocument>();
  const saved = new Map<PlannedDocument, PlannedDocument>();
  const attempt = async (document: PlannedDocument, write: () => Promise<void>): Promise<void> => {
    try {
      if (!failed.has(document)) await write();
    } catch (error) {
      failed.set(document, rejectionOf(document.file, error));
    }
  };
  let done = 0;
  const write = async (document: PlannedDocument): Promise<void> => {
    await attempt(document, async () => {
      await createNames(names, document, onEnvCreated);
      saved.set(document, await saveDraft(center, document));
    });
    done += 1;
    onProgress?.(done, pending.length);
  };
  try {
    // A draft can only extend a public namespace that already exists.
    for (const document of pending.filter(({ isPublic }) => isPublic))
      await attempt(document, () => createNames(names, document, onEnvCreated));
    // Environments are listed in the order of their creation.
    for (const document of pending)
      if (!names.hasEnv(document.env))
        await attempt(document, () => createNames(names, document, onEnvCreated));
    // The documents of one app share its names and its keys, so their writes would conflict.
    await mapConcurrently(byApp(pending), async (documents) => {
      for (const document of documents) await write(document);
    });
  } catch (error) {
    if (!(error instanceof CenterError)) throw error;
    const message = `${error.message}; the import stopped after ${saved.size} of ${pending.length} drafts; run it again to continue`;
    throw new CenterError({ code: error.code, reason: error.reason, message }, { cause: error });
  }
  const documents = plan.documents
    .filter((document) => !failed.has(document))
    .map((document) => saved.get(document) ?? document);
  return {
    documents,
    rejected: [...plan.rejected, ...pending.flatMap((document) => failed.get(document) ?? [])],
  };
}

function byApp(documents: readonly PlannedDocument[]): readonly (readonly PlannedDocument[])[] {
  const groups = new Map<string, PlannedDocument[]>(documents.map(({ app }) => [app, []]));
  for (const document of documents) groups.get(document.app)?.push(document);
  return [...groups.values()];
}

/** Plans and writes in one call. @throws CenterError (rejects) for the first document that is rejected. */
export async function importDocuments(
  center: CenterClient,
  documents: readonly ArchivedDocument[],
  { dryRun = false, create = false, onDone, ...options }: ImportOptions,
): Promise<readonly ImportedDocument[]> {
  const plan = await planImport(center, documents, { ...options, create: create || dryRun });
  checkAccepted(plan);
  let done = 0;
  const report = (): void => onDone?.((done += 1));
  const result = dryRun ? plan : await writeImport(center, plan, report);
  checkAccepted(result);
  while (onDone !== undefined && done < documents.length) report();
  return result.documents.map(outcomeOf);
}

export function outcomeOf({
  env,
  app,
  namespace,
  file,
  outcome,
  keptSecrets,
  release,
}: PlannedDocument): ImportedDocument {
  return {
    env,
    app,
    namespace,
    file,
    outcome,
    ...(keptSecrets === undefined ? {} : { keptSecrets }),
    ...(release && { release }),
  };
}

function checkAccepted({ rejected: [first] }: ImportPlan): void {
  if (first !== undefined) throw rejectionError(first);
}

/** The error with which a single request for this document would have failed. */
export function rejectionError({
  file,
  reason,
  code = 'invalid',
  failureReason,
}: RejectedDocument): CenterError {
  return new CenterError({ code, reason: failureReason, message: `${file}: ${reason}` });
}

function createNames(
  names: ExistingNames,
  document: PlannedDocument,
  onEnvCreated?: (env: Env) => void,
): Promise<void> {
  const { format, isPublic = false, description } = document;
  const described = description === undefined ? {} : { description };
  return names.make(
    document,
    { format, isPublic, isImported: true, ...described },
    document.exported,
    onEnvCreated,
  );
}

/** Returns the document with what only the saved draft shows. */
async function saveDraft(center: CenterClient, document: PlannedDocument): Promise<PlannedDocument> {
  const { content, format, extends: bases, seen, basedOn, secretChoices, unchanged } = document;
  const extended = bases === undefined ? {} : { extends: bases };
  const draft = await center.saveDraft(document, {
    content,
    format,
    ...extended,
    seen,
    basedOn,
    ...secretChoices,
    ...(document.hasHiddenBases && { keepSecrets: 'import' }),
  });
  // Only the save could show that the secrets equal those of the release. Its draft would look like pending work.
  if (seen === '0' && draft.content === unchanged?.content)
    await center.discardDraft(document, draft.revision);
  const { keptSecrets: kept = [] } = draft;
  const keptNotices = pathsNotice('keeps inherited secrets that the file leaves empty', kept);
  return {
    ...document,
    ...(kept.length > 0 && { keptSecrets: [...(document.keptSecrets ?? []), ...kept] }),
    notices: [...document.notices, ...keptNotices],
    ...(draft.content === unchanged?.content && {
      outcome: 'same',
      notices: [...unchanged.notices, ...keptNotices],
    }),
  };
}
