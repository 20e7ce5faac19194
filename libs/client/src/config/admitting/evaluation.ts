import { isDeepStrictEqual } from 'node:util';
import { type DocumentView } from '../model/document-view.js';
import { type DocumentLayers, inputsOf, isSameInput, viewOf } from '../receiving/effective-document.js';
import {
  type ClassRejection,
  namespacesOf,
  type RegisteredClass,
  type RequestedNamespace,
  type Update,
} from './admission-state.js';
import { type FallbackSource } from './fallbacks.js';
import { identityOf } from './wrapper-check.js';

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

/** What the validators must check. */
export interface Candidate {
  /** A function, because only validators need the list. */
  readonly views: () => readonly DocumentView[];
  /** `cached`: the first views of a start without the store. `fallback`: they replace rejected ones. */
  readonly kind: 'release' | 'cached' | 'fallback';
}

export type ViewsByNamespace = ReadonlyMap<RequestedNamespace, DocumentView>;

export interface EvaluationContext {
  readonly requested: readonly RequestedNamespace[];
  readonly fallbacks: readonly FallbackSource[];
  /** The views of the namespaces that must fall back too, if this update gets this fallback. */
  readonly returningWith: (update: Update, fallback: DocumentView) => ViewsByNamespace;
}

type Steps<Result = readonly Decision[]> = Generator<Candidate, Result, readonly string[]>;

/** What the validators have found in a candidate. */
interface Findings {
  readonly violations: readonly string[];
  /** The namespaces whose values the violations can quote. */
  readonly quoted: readonly string[];
}

const noFindings: Findings = { violations: [], quoted: [] };

type Kept = Pick<Decision, 'accepted' | 'values'>;

/**
 * Evaluates updates against all validators and config classes, and changes nothing. It yields the views that the
 * validators must check, and continues with their violations.
 */
export function* evaluate(updates: readonly Update[], context: EvaluationContext): Steps {
  return yield* withFallbacks(yield* evaluateUpdates(updates, context), context);
}

/** The views that the process would run, with these replacements. */
export function viewsAmong(
  requested: readonly RequestedNamespace[],
  replacements: ViewsByNamespace,
): readonly DocumentView[] {
  return requested.flatMap((each) => replacements.get(each) ?? each.accepted ?? []);
}

function* validated(candidate: Candidate): Steps<Findings> {
  const violations = yield candidate;
  if (violations.length === 0) return noFindings;
  return { violations, quoted: candidate.views().flatMap((view) => namespacesOf(inputsOf(view))) };
}

/** A process that has just started has no last good release in memory, so each fallback is a candidate in turn. */
function* withFallbacks(decisions: readonly Decision[], context: EvaluationContext): Steps {
  const lacking = decisions.filter(
    ({ namespace, accepted }) => (accepted ?? namespace.accepted) === undefined,
  );
  const tried = new Set<string>();
  let problems = noFindings;
  for (const source of context.fallbacks) {
    const found = viewsOf(lacking, ({ namespace }) => source(namespace));
    const identity = [...found.values()].map(identityOf).join();
    if (found.size === 0 || tried.has(identity)) continue;
    tried.add(identity);
    const chosen = decisions.map((one) => ({ ...one, accepted: found.get(one.namespace) ?? one.accepted }));
    const views = (): readonly DocumentView[] => {
      const returning = lacking.flatMap((one) => {
        const fallback = found.get(one.namespace);
        return fallback === undefined ? [] : [...context.returningWith(one, fallback)];
      });
      const accepted = viewsOf(chosen, (one) => one.accepted);
      return viewsAmong(context.requested, new Map([...returning, ...accepted]));
    };
    problems = yield* validated({ views, kind: 'fallback' });
    if (problems.violations.length === 0) return chosen;
  }
  const { violations, quoted } = problems;
  if (violations.length === 0) return decisions;
  const remedy = 'the cache has no valid release either, so roll back or release valid values';
  return decisions.map((one) => {
    const { rejectionReason: reason = '', alsoQuoted = [] } = one;
    const reasons = [reason, ...violations.filter((violation) => !reason.includes(violation)), remedy];
    return lacking.includes(one)
      ? { ...one, rejectionReason: reasons.join('; '), alsoQuoted: [...alsoQuoted, ...quoted] }
      : one;
  });
}

function viewsOf(
  decisions: readonly Decision[],
  viewFor: (decision: Decision) => DocumentView | undefined,
): ViewsByNamespace {
  return new Map(
    decisions.flatMap((one) => {
      const view = viewFor(one);
      return view === undefined ? [] : [[one.namespace, view] as const];
    }),
  );
}

function* evaluateUpdates(updates: readonly Update[], { requested, fallbacks }: EvaluationContext): Steps {
  const isCached = updates.every(
    ({ namespace, parts }) => namespace.accepted === undefined && parts.source === 'cache',
  );
  const viewsWith = (among: readonly Decision[], key: 'view' | 'accepted'): Candidate => {
    // Validators compare namespaces, so one whose first view is rejected appears with its likely fallback.
    const viewFor = (one: Decision): DocumentView | undefined =>
      one[key] ?? one.namespace.accepted ?? fallbacks.at(0)?.(one.namespace);
    return {
      views: () => viewsAmong(requested, viewsOf(among, viewFor)),
      kind: isCached ? 'cached' : 'release',
    };
  };
  const hasView = updates.some(({ view }) => view !== undefined);
  const findings = hasView ? yield* validated(viewsWith(updates, 'view')) : noFindings;
  const checked = findings.violations.length === 0 ? updates : updates.map((one) => rejected(one, findings));
  const decisions = decide(checked);
  if (decisions.every(({ accepted }) => accepted === undefined)) return decisions;
  if (decisions.every(({ accepted }, at) => accepted === checked[at]?.view)) return decisions;
  // Validators compare namespaces, and have not seen the combination that would run.
  let remaining = yield* validated(viewsWith(decisions, 'accepted'));
  if (remaining.violations.length === 0) return decisions;
  // An override that makes a kept release invalid must not reject the release of another namespace.
  const releases = decisions.map((one) =>
    isOnKeptRelease(one) ? { ...one, accepted: undefined, values: undefined } : one,
  );
  if (decisions.some(isOnKeptRelease) && releases.some(({ accepted }) => accepted !== undefined))
    remaining = yield* validated(viewsWith(releases, 'accepted'));
  if (remaining.violations.length === 0) return releases;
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

function rejected(
  { namespace, parts, rejectionReason, alsoQuoted }: Update,
  { violations, quoted }: Findings,
): Update {
  return rejectionReason === undefined
    ? { namespace, parts, rejectionReason: violations.join('; '), alsoQuoted: quoted }
    : { namespace, parts, rejectionReason, alsoQuoted };
}

function decide(updates: readonly Update[]): readonly Decision[] {
  return updates.map((update) => {
    const { namespace, parts, view } = update;
    const result = view && convert(namespace, () => view);
    if (result?.values !== undefined)
      return { namespace, parts, view, classRejections: [], accepted: view, values: result.values };
    // Without an accepted view there are no classes yet.
    if (namespace.accepted === undefined) return update;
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
