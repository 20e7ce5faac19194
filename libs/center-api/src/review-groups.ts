import { leafChanges, type NamespaceRef, refText } from '@conclave/config-model';
import { type ChangedValue, type EffectiveChange, type LeafChange, type Reach } from './namespace.js';
import { type PreflightGroup } from './preflight.js';

/** What previews, approval requests, rollouts and past releases have in common. */
export interface ReviewedChange {
  readonly documents: readonly (NamespaceRef & { readonly changes?: readonly ChangedValue[] | undefined })[];
  readonly effective?: readonly EffectiveChange[] | undefined;
  readonly reach?: Reach | undefined;
}

/** Namespaces in which a change has the same effect, described by how it differs from the changed documents. */
export interface EffectGroup {
  readonly kind: 'different' | 'unchanged' | 'same';
  readonly namespaces: readonly NamespaceRef[];
  /** The effective changes that no document shows. */
  readonly changes: readonly LeafChange[];
  /** The paths that change exactly as in a document. */
  readonly samePaths: readonly string[];
  /** The paths that change in a document, but keep their value here. */
  readonly unchangedPaths: readonly string[];
  readonly isPartial: boolean;
}

type Effect = Omit<EffectGroup, 'namespaces'>;
/** The fingerprints of a document's changes, with their paths. */
type Leaves = ReadonlyMap<string, string>;

const kinds: readonly EffectGroup['kind'][] = ['different', 'unchanged', 'same'];
const noEffect = { changes: [], samePaths: [], unchangedPaths: [], isPartial: false } as const;

/** Each effect once, and the rarest first. A changed document is left out if its effect only repeats its diff. */
export function effectGroups({ documents, effective = [], reach }: ReviewedChange): readonly EffectGroup[] {
  const leaves = new Map(documents.map((each) => [refText(each), leavesOf(each.changes ?? [])]));
  const groups = new Map<string, Effect & { readonly namespaces: NamespaceRef[] }>();
  for (const change of effective.filter(({ inherits }) => inherits === true)) {
    const own = leaves.get(refText(change));
    if (own !== undefined && effectOf(change, [own]).kind === 'same') continue;
    const effect = effectOf(change, [...leaves.values()]);
    const key = JSON.stringify(effect);
    const group = groups.get(key) ?? { ...effect, namespaces: [] };
    group.namespaces.push({ app: change.app, namespace: change.namespace });
    groups.set(key, group);
  }
  const unchanged: EffectGroup = { ...noEffect, kind: 'unchanged', namespaces: reach?.unchanged ?? [] };
  return [...groups.values(), unchanged]
    .filter(({ namespaces }) => namespaces.length > 0)
    .sort(
      (a, b) => kinds.indexOf(a.kind) - kinds.indexOf(b.kind) || a.namespaces.length - b.namespaces.length,
    );
}

function effectOf({ changes: all, isPartial }: EffectiveChange, documents: readonly Leaves[]): Effect {
  const isRepeated = (leaf: LeafChange): boolean => documents.some((each) => each.has(fingerprint(leaf)));
  const changes = all.filter((leaf) => !isRepeated(leaf));
  const samePaths = all.filter(isRepeated).map(({ path }) => path);
  const paths = new Set(all.map(({ path }) => path));
  // A document without a common path is probably no base of this namespace. A partial effect may hide a path.
  const related = documents
    .map((each) => [...each.values()])
    .filter((each) => each.some((p) => paths.has(p)));
  const unchangedPaths = isPartial ? [] : [...new Set(related.flat())].filter((path) => !paths.has(path));
  const isSame = changes.length + unchangedPaths.length === 0 && isPartial !== true;
  return { kind: isSame ? 'same' : 'different', changes, samePaths, unchangedPaths, isPartial: !!isPartial };
}

/** In the form of effective changes: lists item by item, and without re-encryption, which changes no value. */
function leavesOf(changes: readonly ChangedValue[]): Leaves {
  const leaves = changes
    .flatMap(({ items, path, before, after, ...change }): readonly LeafChange[] =>
      change.isSecret ? (items ?? [{ ...change, path }]) : leafChanges({ path, before, after }),
    )
    .filter(({ secretChange }) => secretChange !== 'reencrypted');
  return new Map(leaves.map((leaf) => [fingerprint(leaf), leaf.path]));
}

function fingerprint({ path, before, after, isSecret, secretChange }: LeafChange): string {
  return JSON.stringify({ path, before, after, isSecret, secretChange });
}

/** An approval request stores at most this many preflight groups. */
export const requestPreflightGroupsMax = 20;

/** `apps` is set where the group stands for several apps. Name them only if the user must acknowledge them. */
export type MergedPreflightGroup = PreflightGroup & {
  readonly apps?: readonly string[];
  /** The number of apps, where the group stands for apps that the user cannot view. */
  readonly hiddenApps?: number;
};

/** Stands for the apps that the user cannot view, in preflight results and in `acknowledge`. */
export const hiddenApp = ':hidden';

/** True for a group that stops a release, unless it is overridden or acknowledged. */
export function isBlocking({ state, isRequired }: PreflightGroup): boolean {
  return state === 'rejected' || isRequired === true;
}

export function hiddenAppCount(groups: readonly PreflightGroup[]): number {
  return new Set(groups.flatMap(({ hiddenIndex }) => hiddenIndex ?? [])).size;
}

/** Up to this many apps are easier to read in rows of their own, which also name builds and namespaces. */
const separateAppsMax = 3;

/** Merges the equal preflight results of hidden apps, and of many other apps. Merged groups come last, rejections first among them. */
export function mergedPreflightGroups(groups: readonly PreflightGroup[]): readonly MergedPreflightGroup[] {
  const alike = new Map<string, PreflightGroup[]>();
  for (const group of groups.filter(({ isOtherApp }) => isOtherApp)) {
    const key = JSON.stringify({
      ...anonymous(group),
      app: '',
      hiddenIndex: isHidden(group),
      instances: group.instances > 0,
    });
    alike.set(key, [...(alike.get(key) ?? []), group]);
  }
  const many = [...alike.values()].filter(
    (each) => each.some(isHidden) || appsOf(each).length > separateAppsMax,
  );
  const merged = many.map((each) => ({
    ...anonymous(each[0]!),
    ...(each.some(isHidden) ? { hiddenApps: hiddenAppCount(each) } : { apps: appsOf(each) }),
    instances: each.reduce((sum, { instances }) => sum + instances, 0),
  }));
  const replaced = new Set(many.flat());
  return [
    ...groups.filter((group) => !replaced.has(group)),
    ...merged.sort((a, b) => Number(b.state === 'rejected') - Number(a.state === 'rejected')),
  ];
}

/** True when a validator has tried to exit. Its reasons are then only in the instance's log. */
export function hasValidatorExit({ violations }: Pick<PreflightGroup, 'violations'>): boolean {
  return violations.some(({ message }) => message.includes('the validator called process.exit('));
}

function isHidden({ hiddenIndex }: PreflightGroup): boolean {
  return hiddenIndex !== undefined;
}

function appsOf(groups: readonly PreflightGroup[]): readonly string[] {
  return [...new Set(groups.map(({ app }) => app))];
}

/** A result without the names that differ between apps. */
function anonymous({ build: _, begunBy: _instance, ...group }: PreflightGroup): PreflightGroup {
  const { violations, restartKeys, startupKeys, uncheckedKeys, resources } = group;
  const unnamed = <T>(item: T): T => ({ ...item, namespace: '' });
  return {
    ...group,
    checkedBy: [],
    violations: violations.map(({ message, isNew }) => ({ message, isNew })),
    ...(restartKeys && { restartKeys: restartKeys.map(unnamed) }),
    ...(startupKeys && { startupKeys: startupKeys.map(unnamed) }),
    ...(uncheckedKeys && { uncheckedKeys: uncheckedKeys.map(unnamed) }),
    ...(resources && { resources: resources.map(unnamed) }),
  };
}
