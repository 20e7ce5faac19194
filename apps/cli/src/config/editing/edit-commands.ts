import {
  baseForSave,
  CenterError,
  changeCount,
  changedSettings,
  type DraftDocument,
  type EditDraft,
  editsOf,
  type NamespaceName,
  secretPathsOf,
  type SecretValue,
  settingsBetween,
  shownChange,
} from '@conclave/center-api';
import { ExistingNames } from '@conclave/center-api/archive';
import {
  type ConfigValue,
  type DocumentFormat,
  differenceOf,
  editDocument,
  formatRef,
  keepsAsText,
  mayBeVariableText,
  parseReleased,
} from '@conclave/config-model';
import { editAndSave } from '../../editor.js';
import { UsageError } from '../../exit-codes.js';
import {
  abortedText,
  changedSettingLines,
  changeLines,
  counted,
  effectiveLines,
  settingEntries,
  settingLines,
} from '../base/changes.js';
import { type ConflictChoices, conflictLines } from './conflicts.js';
import {
  checkHasSecret,
  checkSecretFlags,
  reportEncrypted,
  saveWithChoice,
  type SecretFlags,
} from './secret-choice.js';
import { timedChangeLines, warnOfSet } from '../reading/declared-command.js';
import { valueIn } from '../reading/get-command.js';
import { requireEnv } from '../base/known-names.js';
import { reportRequests, warnOfRequests } from '../base/open-requests.js';
import { readSecret, saveSecrets } from '../secrets/secret-commands.js';
import { noteProductionMark } from '../base/production-notice.js';
import { type ConfigSession } from '../base/session.js';
import { assignedValue, assignmentOf, namespaceOf } from '../base/words.js';

interface SetOptions extends ConflictChoices, SecretFlags {
  readonly unset?: readonly string[];
  readonly create?: boolean;
  readonly format?: DocumentFormat;
}

/** `conclave config set`: changes single values of the draft. */
export async function set(
  session: ConfigSession,
  ref: string,
  words: readonly string[],
  { unset = [], secret, cleartext, create = false, format, keepDraft, takeRelease }: SetOptions,
): Promise<void> {
  const named = [words, unset, keepDraft ?? [], takeRelease ?? []].flat().length;
  if (named === 0 && typeof secret !== 'string') {
    throw new UsageError('nothing to set; pass path=value, --secret path or --unset path');
  }
  // A word after the path is probably the secret, so the error must not repeat it.
  if (named > 0 && typeof secret === 'string') {
    throw new UsageError(
      '--secret sets one value, from stdin; nothing was changed; set other values separately, or put --secret after the assignments',
    );
  }
  checkSecretFlags({ secret, cleartext });
  const typedSecret = typeof secret === 'string' ? [await readSecret(session.terminal, secret)] : undefined;
  const name = namespaceOf(ref, session.env);
  const edit = {
    set: await valuesToSet(session, name, words),
    remove: unset,
    keepDraft,
    takeRelease,
  };
  const secrets = typedSecret ?? (secret === true && named === 1 ? scalarsOf(edit.set) : []);
  if (secret === true && secrets.length === 0) await checkHasSecret(session, name, edit.set);
  await checkUnset(session, name, unset);
  if (create) {
    const names = await ExistingNames.read(session.center);
    // An edit that a new namespace would reject must not leave that namespace behind.
    if (!(await names.has(name))) editDocument(format ?? 'yaml', '', editsOf(edit));
    await names.make(name, format === undefined ? {} : { format }, {}, (env) =>
      noteProductionMark(session, env),
    );
  }
  if (secrets.length === 0) await warnOfRequests(session, [name]);
  const saving =
    secrets.length > 0
      ? saveSecrets(session, ref, secrets)
      : saveEdit(session, name, edit, { secret, cleartext });
  const draft = await saving.catch((error: unknown) => {
    if (!(error instanceof CenterError) || error.code !== 'not-found') throw error;
    // The center recommends creating a name only if the user may do so, and no deleted object reserves it.
    throw new UsageError(error.message.replace(/create it first$/, '$&, or add --create'));
  });
  showDraft(session, ref, draft);
  await warnOfSet(session, name, edit.set);
}

/** A choice for several values must not decrypt a secret among them, so only a value that is set alone can replace one. */
function saveEdit(
  { center }: ConfigSession,
  name: NamespaceName,
  edit: EditDraft,
  flags: SecretFlags,
): Promise<DraftDocument> {
  const { set: values = {}, keepDraft = [] } = edit;
  const isAlone =
    Object.keys(values).length + keepDraft.length === 1 && scalarsOf(values).length + keepDraft.length === 1;
  if (flags.cleartext === true && isAlone) return center.editDraft(name, { ...edit, cleartext: true });
  return saveWithChoice(flags, (choices) => center.editDraft(name, { ...edit, ...choices }));
}

/** The values that can be a secret: neither a map nor a list, and not empty. */
function scalarsOf(values: Readonly<Record<string, ConfigValue>>): readonly SecretValue[] {
  return Object.entries(values).flatMap(([path, value]) =>
    typeof value === 'object' || value === '' ? [] : [{ path, value: String(value) }],
  );
}

/** Parses the assignments. A variable's text is sent as it was typed, because parsing would lose its spelling. */
async function valuesToSet(
  { center }: ConfigSession,
  name: NamespaceName,
  words: readonly string[],
): Promise<Record<string, ConfigValue>> {
  const assignments = words.map(assignmentOf);
  const empty = { format: 'yaml', content: '' } as const;
  const document = assignments.some(([path, text]) => mayBeVariableText(path, text))
    ? await center.effective(name, 'draft').catch((error: unknown) => {
        // The edit reports these itself, unless --create adds the namespace.
        if (error instanceof CenterError && ['invalid', 'not-found', 'forbidden'].includes(error.code))
          return empty;
        throw error;
      })
    : empty;
  const isText = keepsAsText(name.namespace, document);
  return Object.fromEntries(
    assignments.map(([path, text]) => [path, isText(path, text) ? text : assignedValue(path, text)]),
  );
}

/** `--unset` consumes all following words, so an assignment after it would be ignored as a missing path. */
async function checkUnset(
  { center }: ConfigSession,
  name: NamespaceName,
  paths: readonly string[],
): Promise<void> {
  const suspects = paths.filter((path) => path.includes('='));
  if (suspects.length === 0) return;
  const { draft, current } = await center.namespace(name);
  const document = draft ?? current;
  const assignment = suspects.find((path) => document === null || valueIn(document, path) === undefined);
  if (assignment === undefined) return;
  throw new UsageError(
    `--unset ${assignment}: no such path; nothing was changed; put assignments before --unset`,
  );
}

/** `conclave config extend`: replaces the bases of the draft. */
export async function extend(
  session: ConfigSession,
  ref: string,
  bases: readonly string[],
  { none = false }: { readonly none?: boolean },
): Promise<void> {
  if (none === bases.length > 0)
    throw new UsageError('name the bases as app/namespace, or pass --none to remove them all');
  const name = namespaceOf(ref, session.env);
  const { draft, current } = await session.center.namespace(name);
  // Saving would confirm the draft's values over those of a newer release.
  if (draft?.problem !== undefined || draft?.conflicts !== undefined) {
    const message = `the draft of ${ref} is invalid or conflicts with a newer release; nothing was changed; review it with conclave config diff`;
    throw new CenterError({ code: 'conflict', message });
  }
  await warnOfRequests(session, [name]);
  const saved = await session.center.saveDraft(name, {
    content: draft?.content ?? current?.content ?? '',
    extends: bases.map((base) => formatRef(namespaceOf(base, session.env))),
    seen: draft?.revision ?? '0',
    basedOn: current?.release ?? '0',
  });
  showDraft(session, ref, saved);
}

/** `conclave config edit`: opens the whole draft in the user's editor. */
export async function edit(session: ConfigSession, ref: string, flags: SecretFlags = {}): Promise<void> {
  checkSecretFlags(flags);
  const name = namespaceOf(ref, session.env);
  const { draft, current, format } = await session.center.namespace(name);
  const input = {
    text: draft?.content ?? current?.content ?? '',
    extension: format === 'text' ? 'txt' : format,
  };
  const seen = { seen: draft?.revision ?? '0', ...baseForSave({ draft, current }) };
  await warnOfRequests(session, [name]);
  const saved = await editAndSave(session.terminal, input, (content) =>
    saveWithChoice(flags, (choices) =>
      session.center.saveDraft(name, { content, format, ...seen, ...choices }),
    ),
  );
  if (saved === undefined) session.terminal.tell('nothing was changed');
  else showDraft(session, ref, saved);
}

/** `conclave config discard`: deletes the draft, and prints its changes, because no history has them. */
export async function discard(
  session: ConfigSession,
  ref: string,
  { dryRun = false }: { readonly dryRun?: boolean },
): Promise<void> {
  const { center, env } = session;
  const name = namespaceOf(ref, env);
  const { draft, isReadOnly } = await center.namespace(name);
  // The draft of another team's public namespace is hidden, which must not read as "no draft".
  if (isReadOnly === true) {
    const message = `discarding the draft of ${ref} needs the role editor; nothing was changed`;
    throw new CenterError({ code: 'forbidden', message });
  }
  await (draft === null ? requireEnv(session, env) : warnOfRequests(session, [name]));
  if (draft !== null && !dryRun) await center.discardDraft(name, draft.revision);
  if (draft?.problem !== undefined) {
    const remedy = dryRun ? '; to read it, run `conclave config get` with --draft' : '';
    session.terminal.tell(`warning: the draft is invalid, so its changed values cannot be listed${remedy}`);
  }
  const { changes = [], settings = [] } = draft ?? {};
  session.show({ ...name, isDiscarded: draft !== null && !dryRun, changes, settings }, () => [
    draft === null
      ? `unchanged  ${ref} has no draft in '${env}'`
      : `${dryRun ? 'would discard' : 'discarded'}  the draft of ${ref} in '${env}'`,
    ...changeLines(changes, Infinity),
    ...changedSettingLines(settings),
  ]);
}

/** `conclave config diff`: compares the draft with the document in force, or one environment with another. */
export async function diff(
  session: ConfigSession,
  ref: string,
  { with: other }: { readonly with?: string },
): Promise<void> {
  const state = await session.center.namespace(namespaceOf(ref, session.env));
  if (other === undefined) {
    const { changes = [], problem, aborted, conflicts } = state.draft ?? {};
    if (problem !== undefined) {
      throw new UsageError(`the draft is invalid (${problem}); correct it with \`conclave config edit\``);
    }
    const lines = [...(await timedChangeLines(session, state, changes)), ...settingLines(state)];
    const isOnlyNotes = lines.length === 0 && changeCount(state) > 0;
    const none = isOnlyNotes ? 'only comments or the order differ' : 'no changes to release';
    const { effective, reach } = lines.length === 0 ? {} : await session.center.effective(state, 'draft');
    session.show([...changes, ...settingEntries(changedSettings(state))], () => [
      ...(lines.length === 0 ? [none] : lines),
      ...effectiveLines({ documents: [{ ...state, changes }], effective, reach }, Infinity),
      ...conflictLines(conflicts),
      ...(aborted === undefined ? [] : [`a release leaves out ${abortedText(aborted)}`]),
    ]);
    if (state.draft !== null) await reportRequests(session, state);
    return;
  }
  await requireEnv(session, other);
  const theirs = await session.center.namespace(namespaceOf(ref, other));
  const [here, there] = [state, theirs].map(({ current }) =>
    current === null
      ? new Map<string, ConfigValue>()
      : parseReleased(current.format, current.content).document.values,
  );
  const secrets = secretPathsOf(state, theirs);
  const changes = differenceOf(here!, there!).map((change) => shownChange(change, secrets));
  const settings = settingsBetween(state.current, theirs.current);
  session.show([...changes, ...settingEntries(settings)], () => [
    `${session.env} → ${other}`,
    ...changeLines(changes, Infinity),
    ...changedSettingLines(settings),
  ]);
}

export function showDraft(session: ConfigSession, ref: string, draft: DraftDocument): void {
  reportEncrypted(session, draft);
  session.show(draft, () => [
    `drafted  ${ref} in '${session.env}': ${counted(draft.changes.length + (draft.settings?.length ?? 0), 'change')} to release`,
    ...changeLines(draft.changes),
    ...changedSettingLines(draft.settings),
    ...(draft.problem === undefined ? [] : [`  it cannot be released yet: ${draft.problem}`]),
    ...conflictLines(draft.conflicts),
  ]);
}
