import {
  type CandidateRow,
  formatRef,
  type ResourceResult,
  type RestartKey,
  type VerdictRow,
  type Violation,
} from '@conclave/config-model';
import { createHash } from 'node:crypto';
import { isExitViolation } from '../../base/exit-guard.js';
import { type Steps } from '../../base/sliced-work.js';
import { type ConfigReader } from './config-reader.js';
import { type ConfigValidation } from '../model/config-class.js';
import { type DocumentView } from '../model/document-view.js';
import { documentOrRejection, documentsOf, viewOf } from '../receiving/effective-document.js';
import { type LoadedRelease, loadRelease } from '../receiving/release-content.js';
import { type Validators } from './validators.js';

export interface CheckContext {
  readonly reader: Pick<ConfigReader, 'asked' | 'dataKeys' | 'find' | 'partsWith' | 'requested'>;
  readonly validators: Validators;
  /** The changed paths that no config class reads. */
  readonly undeclaredPaths: (
    name: string,
    before: DocumentView | undefined,
    after: DocumentView,
  ) => readonly string[];
  /** The changed paths that the instance would apply only at its next start. */
  readonly restartPaths: (
    name: string,
    before: () => DocumentView | undefined,
    after: DocumentView,
  ) => readonly string[];
  /** The changed live variables that the application has read during startup. */
  readonly startupPaths: CheckContext['restartPaths'];
  readonly resources: (name: string, view: DocumentView) => readonly ResourceCandidate[];
}

/** A resource that has opted in to preflight, and that a candidate would rebuild. */
export interface ResourceCandidate {
  readonly name: string;
  /** Never rejects. */
  readonly try: () => Promise<{ readonly state: ResourceResult['state']; readonly reason?: string }>;
}

export interface LoadedCandidate {
  readonly name: string;
  readonly isBase: boolean;
  readonly release: LoadedRelease;
}

export type Verdict = Omit<VerdictRow, 'hash'>;
type Finding = Omit<Violation, 'isNew'>;
type FindRelease = (name: string) => LoadedRelease | undefined;

interface Scope {
  readonly current: FindRelease;
  readonly proposed: FindRelease;
  /** The requested namespaces that the candidates change. */
  readonly affected: readonly string[];
  /** The candidates among a requested namespace and its bases. */
  readonly changedIn: (name: string) => readonly string[];
}

interface Findings {
  readonly validators: number;
  readonly found: readonly Finding[];
  /** The affected documents that could be built, with their names. */
  readonly views: readonly (readonly [string, DocumentView])[];
}

/** Parses a candidate like a release. @throws ConfigModelError when it cannot be parsed. */
export function* loadCandidate(
  row: CandidateRow,
  reader: Pick<ConfigReader, 'find'>,
): Steps<LoadedCandidate> {
  const { format, content, isBase } = row;
  const sha256 = createHash('sha256').update(content).digest('hex');
  const head = { release: 0n, sha256, format, extends: row.extends, group: [], content };
  const name = formatRef(row.ref);
  const choice = { head, gray: undefined, isTrial: false, modRevision: 0n };
  return { name, isBase, release: yield* loadRelease(choice, undefined, reader.find(name)?.parser) };
}

/**
 * Validates the candidates and the current releases with the application's classes, validators and overrides.
 * It changes nothing: no view is stored, emitted, cached or reported.
 *
 * @param sendEarly receives a rejection before validators, which may be slow, run again for the current releases.
 */
export async function checkCandidates(
  candidates: readonly LoadedCandidate[],
  context: CheckContext,
  signal: AbortSignal,
  sendEarly?: (verdict: Verdict) => Promise<void>,
): Promise<Verdict> {
  const { current, proposed, affected } = await scopeOf(candidates, context, signal);
  if (affected.length === 0) return { validators: 0, violations: [] };
  const after = await findings(affected, proposed, context, signal);
  const resources = after.views.flatMap(([namespace, view]) =>
    context.resources(namespace, view).map(({ name }) => ({ namespace, name })),
  );
  const summary = {
    validators: after.validators,
    ...changedKeysOf(after.views, current, context),
    ...(resources.length > 0 && { resources }),
  };
  // Two exits have the same message whatever their causes, so an exit is always new.
  const mayBeKnown = after.found.some(({ message }) => !isExitViolation(message));
  if (mayBeKnown && context.validators.count > 0) {
    const violations = after.found.map((finding) => ({ ...finding, isNew: true }));
    await sendEarly?.({ ...summary, violations, isProvisional: true });
  }
  // Valid candidates are the common case, and need no second run of slow validators.
  const before = mayBeKnown ? (await findings(affected, current, context, signal)).found : [];
  const isKnown = ({ namespace, message }: Finding): boolean =>
    !isExitViolation(message) &&
    before.some((known) => known.namespace === namespace && known.message === message);
  const violations = after.found.map((finding) => ({ ...finding, isNew: !isKnown(finding) }));
  return { ...summary, violations };
}

/**
 * Builds the resources that the candidates would change, and disposes of them.
 *
 * @param marked the candidates that may make it connect. A document that has another one is left out.
 */
export async function tryResources(
  candidates: readonly LoadedCandidate[],
  marked: readonly string[],
  context: CheckContext,
  signal: AbortSignal,
): Promise<Verdict> {
  const { proposed, affected, changedIn } = await scopeOf(candidates, context, signal);
  const permitted = affected.filter((name) => changedIn(name).every((each) => marked.includes(each)));
  const attempts = permitted.flatMap((namespace) => {
    const view = viewOf(context.reader.partsWith(namespace, proposed));
    const resources = view === undefined ? [] : context.resources(namespace, view);
    return resources.map(async (each) => ({ namespace, name: each.name, ...(await each.try()) }));
  });
  const results = await Promise.all(attempts);
  return {
    validators: results.length,
    violations: results.flatMap(({ namespace, reason: message }) =>
      message === undefined ? [] : { namespace, message, isNew: true },
    ),
    resources: results.map(({ namespace, name, state }) => ({ namespace, name, state })),
  };
}

async function scopeOf(
  candidates: readonly LoadedCandidate[],
  { reader }: CheckContext,
  signal: AbortSignal,
): Promise<Scope> {
  // Data keys are written before the check, but its watch can be faster than theirs.
  if (candidates.some(({ release }) => reader.dataKeys.lacks(release.text)))
    await reader.dataKeys.fetch(signal);
  const current: FindRelease = (name) => reader.find(name)?.release;
  const proposed: FindRelease = (name) => {
    const candidate = candidates.find((one) => one.name === name);
    return candidate?.isBase === false ? candidate.release : (current(name) ?? candidate?.release);
  };
  const changed = new Set(candidates.filter(({ isBase }) => !isBase).map(({ name }) => name));
  const changedIn = (name: string): readonly string[] =>
    documentsOf(reader.partsWith(name, proposed)).flatMap((one) => (changed.has(one.name) ? one.name : []));
  const affected = reader.asked.map(({ name }) => name).filter((name) => changedIn(name).length > 0);
  return { current, proposed, affected, changedIn };
}

function changedKeysOf(
  views: Findings['views'],
  current: FindRelease,
  { reader, validators, restartPaths, startupPaths, undeclaredPaths }: CheckContext,
): Pick<Verdict, 'restartKeys' | 'startupKeys' | 'uncheckedKeys'> {
  const [restartKeys, startupKeys, uncheckedKeys]: [RestartKey[], RestartKey[], RestartKey[]] = [[], [], []];
  for (const [namespace, view] of views) {
    let built: DocumentView | undefined;
    const before = (): DocumentView | undefined => (built ??= viewOf(reader.partsWith(namespace, current)));
    for (const path of restartPaths(namespace, before, view)) restartKeys.push({ namespace, path });
    for (const path of startupPaths(namespace, before, view)) startupKeys.push({ namespace, path });
    // A validator gets whole documents, so it may cover any key.
    if (validators.checkCount > 0) continue;
    for (const path of undeclaredPaths(namespace, before(), view)) uncheckedKeys.push({ namespace, path });
  }
  return {
    ...(restartKeys.length > 0 && { restartKeys }),
    ...(startupKeys.length > 0 && { startupKeys }),
    ...(uncheckedKeys.length > 0 && { uncheckedKeys }),
  };
}

async function findings(
  affected: readonly string[],
  find: FindRelease,
  { reader, validators }: CheckContext,
  signal: AbortSignal,
): Promise<Findings> {
  const made = new Map(affected.map((name) => [name, documentOrRejection(reader.partsWith(name, find))]));
  const found: Finding[] = [];
  let count = validators.checkCount;
  for (const [namespace, document] of made) {
    if (document.view === undefined) {
      const { rejectionReason: message, isDecryptionFailure } = document;
      count += 1;
      found.push({ namespace, message, ...(isDecryptionFailure && { isDecryptionFailure }) });
      continue;
    }
    const classes = reader.requested(namespace)?.classes() ?? [];
    const results = classes.map((each) => violationsOf(each.evaluate(document.view)));
    count += results.length;
    found.push(...[...new Set(results.flat())].map((message) => ({ namespace, message })));
  }
  const built = [...made].flatMap(([name, { view }]) => (view === undefined ? [] : [[name, view] as const]));
  if (validators.count === 0) return { validators: count, found, views: built };
  const views = reader.asked.flatMap(({ name, decided, view, watch: { live } }) => {
    // `decided` lags behind the store while a release is being validated.
    const newest =
      live === undefined || decided?.pinned !== undefined ? decided : reader.partsWith(name, find);
    return made.get(name)?.view ?? viewOf(newest) ?? view ?? [];
  });
  const messages = await validators.run(views, { purpose: 'preflight', signal });
  return { validators: count, found: [...found, ...messages.map((message) => ({ message }))], views: built };
}

function violationsOf(result: ConfigValidation<object>): readonly string[] {
  if (!('violations' in result)) return [];
  return result.violations.length === 0 ? ['the configuration is invalid'] : result.violations;
}
