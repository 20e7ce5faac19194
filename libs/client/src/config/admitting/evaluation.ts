import { isDeepStrictEqual } from 'node:util';
import { type DocumentView } from '../model/document-view.js';
import { type DocumentLayers, inputsOf, isSameInput, viewOf } from '../receiving/effective-document.js';
import {
  type ClassRejection,
  type RegisteredClass,
  type RequestedNamespace,
  type Update,
} from './admission-state.js';

type StartupView = (name: string) => DocumentView | undefined;

export interface Converted {
  readonly view: DocumentView;
  readonly value: object;
}

/** Either `accepted` and the values of all classes, or neither. With a rejection, they are from the kept release. */
export interface Decision extends Update {
  readonly classRejections?: readonly ClassRejection[];
  readonly accepted?: DocumentView | undefined;
  readonly values?: ReadonlyMap<RegisteredClass, Converted> | undefined;
}

/** A function, because only validators need the list. */
type Views = () => readonly DocumentView[];

type Kept = Pick<Decision, 'accepted' | 'values'>;

/**
 * Evaluates updates against all validators and config classes, and changes nothing. It yields the views that the
 * validators must check, and continues with their violations.
 */
export function* evaluate(
  updates: readonly Update[],
  requested: readonly RequestedNamespace[],
  startupView: StartupView,
): Generator<Views, readonly Decision[], readonly string[]> {
  const viewsWith =
    (among: readonly Decision[], key: 'view' | 'accepted'): Views =>
    () =>
      requested.flatMap(
        (each) => among.find(({ namespace }) => namespace === each)?.[key] ?? each.accepted ?? [],
      );
  const violations = updates.some(({ view }) => view !== undefined) ? yield viewsWith(updates, 'view') : [];
  const validated = violations.length === 0 ? updates : updates.map((one) => rejected(one, violations));
  const decisions = decide(validated, startupView);
  if (decisions.every(({ accepted }) => accepted === undefined)) return decisions;
  if (decisions.every(({ accepted }, at) => accepted === validated[at]?.view)) return decisions;
  // Validators compare namespaces, and have not seen the combination that would run.
  let remaining = yield viewsWith(decisions, 'accepted');
  if (remaining.length === 0) return decisions;
  // An override that makes a kept release invalid must not reject the release of another namespace.
  const releases = decisions.map((one) =>
    isOnKeptRelease(one) ? { ...one, accepted: undefined, values: undefined } : one,
  );
  if (decisions.some(isOnKeptRelease) && releases.some(({ accepted }) => accepted !== undefined))
    remaining = yield viewsWith(releases, 'accepted');
  if (remaining.length === 0) return releases;
  return releases.map((one) => (one.accepted === undefined ? one : rejected(one, remaining)));
}

/** True if the update is rejected, and the readers get another view of what they have had. */
export function isOnKeptRelease({ accepted, view }: Decision): boolean {
  return accepted !== undefined && accepted !== view;
}

/** Converts a view for all classes of a namespace. The values are undefined if any class rejects its view. */
export function convert(
  { classes }: RequestedNamespace,
  viewFor: (registered: RegisteredClass) => DocumentView,
  isFirst?: boolean,
): Pick<Decision, 'values'> & { readonly classRejections: readonly ClassRejection[] } {
  const values = new Map<RegisteredClass, Converted>();
  const classRejections: ClassRejection[] = [];
  for (const registered of classes()) {
    const view = viewFor(registered);
    const result = registered.evaluate(view, isFirst);
    if ('violations' in result)
      classRejections.push({ name: registered.name, reason: result.violations.join('; ') });
    else values.set(registered, { view, value: result.value });
  }
  return classRejections.length === 0 ? { values, classRejections } : { classRejections };
}

/** Every edit of the override file replaces the entries of all namespaces, so this compares their content. */
export function isOverrideEdited(parts: DocumentLayers, earlier: DocumentLayers | undefined): boolean {
  return !isDeepStrictEqual([...(parts.override ?? [])], [...(earlier?.override ?? [])]);
}

function rejected({ namespace, parts, rejectionReason }: Update, violations: readonly string[]): Update {
  return { namespace, parts, rejectionReason: rejectionReason ?? violations.join('; ') };
}

function decide(updates: readonly Update[], startupView: StartupView): readonly Decision[] {
  return updates.map((update) => {
    const { namespace, parts, view } = update;
    const result = view && convert(namespace, () => view);
    if (result?.values !== undefined)
      return { namespace, parts, view, classRejections: [], accepted: view, values: result.values };
    // Without an accepted view there are no classes yet.
    if (namespace.accepted === undefined) return { ...update, accepted: startupView(namespace.name) };
    // If only the override file is rejected, the kept releases would be the same candidate again.
    const hasOtherRelease = !updates.every(hasKeptRelease);
    const isEdited = isOverrideEdited(parts, inputsOf(namespace.accepted));
    const kept = hasOtherRelease && (isEdited || hasKeptRelease(update)) ? overrideOfKept(update) : undefined;
    // The override may have let a class that had fallen back alone join the others on this release.
    if (kept !== undefined && runsInAllClasses(parts, kept))
      return { namespace, parts, view: kept.accepted, classRejections: [], ...kept };
    // The validators may have rejected only the release of another namespace.
    if (kept !== undefined && hasKeptRelease(update))
      return { namespace, parts, view: kept.accepted, ...kept };
    return { ...update, ...result, ...kept };
  });
}

function hasKeptRelease({ namespace, parts }: Update): boolean {
  const running = inputsOf(namespace.running);
  return running !== undefined && isSameInput({ ...running, override: parts.override }, parts);
}

function runsInAllClasses(parts: DocumentLayers, { accepted, values }: Kept): boolean {
  const isShared = [...(values?.values() ?? [])].every(({ view }) => view === accepted);
  return isShared && isSameInput(parts, inputsOf(accepted));
}

/** Applies an edit of the override file to the release that the process keeps, if all classes accept that. */
function overrideOfKept({ namespace, parts: { override } }: Update): Kept | undefined {
  const edited = (view: DocumentView): DocumentView | undefined => {
    const inputs = inputsOf(view);
    return inputs && inputs.override !== override ? viewOf({ ...inputs, override }) : undefined;
  };
  const accepted = namespace.accepted && edited(namespace.accepted);
  if (accepted === undefined) return undefined;
  // A class that has fallen back alone joins the others if it can.
  const values =
    convert(namespace, () => accepted).values ??
    convert(namespace, ({ view }) => (view === namespace.accepted ? accepted : (edited(view) ?? view)))
      .values;
  return values && { accepted, values };
}
