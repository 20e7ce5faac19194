import {
  type ConfigValue,
  dataKeyIdOf,
  type DocumentFormat,
  type DocumentText,
  isSameOrAbsent as isSame,
  parseRef,
  parseStored,
  plainPath,
  refText,
  sealedTextsIn,
  valuesOf,
} from '@conclave/config-model';
import { type CenterClient } from './center-client.js';
import { changeCount } from './draft-changes.js';
import { CenterError } from './failure.js';
import { InheritedSecrets, readInheritance } from './inherited-secrets.js';
import { hasSecret } from './secret-gaps.js';
import { type InheritedValue } from './sharing.js';
import { type Int64, type NamespaceName, type NamespaceState } from './namespace.js';

/** One namespace in two environments. Values are promoted from the source to the target. */
export interface EnvironmentPair {
  readonly source: NamespaceState;
  readonly target: NamespaceState;
  /** What the target's draft, or else its release, inherits. Secrets among these values count as the target's. */
  readonly targetInherited?: readonly InheritedValue[];
}

/** What the drafts do with something that differs between the releases. */
export interface DraftMarks {
  /** The source's draft changes it. That change is neither compared nor promoted. */
  readonly isDraftedInSource: boolean;
  /** The target's draft has the released value, the source's value, or a third one. */
  readonly targetDraft: 'unchanged' | 'promoted' | 'conflict';
}

/** A path whose released values differ. `before` and `after` describe what a promotion would do. */
export interface ComparedValue extends DraftMarks {
  readonly path: string;
  /** The target's value; absent when it has none. */
  readonly before?: ConfigValue;
  /** The source's value; absent when it has none. */
  readonly after?: ConfigValue;
  /** One of the values, or what the target inherits there, is or contains a secret. Both are left out, and promoting it needs `secrets`. */
  readonly isSecret?: true;
  /** For a secret that the other environment lacks. A secret that the target inherits there counts as the target's. */
  readonly onlyIn?: 'source' | 'target';
  /** For a secret that `secrets` can promote, because the source has the center's own ciphertext. */
  readonly isMovable?: true;
}

/** The extended namespaces of the target (`before`) and the source (`after`), as `app/namespace`. */
export interface ComparedExtends extends DraftMarks {
  readonly before: readonly string[];
  readonly after: readonly string[];
}

export interface ComparedEnvironment {
  readonly env: string;
  /** The current release; null when there is none. */
  readonly release: Int64 | null;
  readonly format: DocumentFormat;
  /** The number of unreleased changes, and who saved last; null when there are none. */
  readonly draft: { readonly changes: number; readonly savedBy: string } | null;
}

/** The differences between the current releases of a namespace in two environments. */
export interface Comparison {
  readonly source: ComparedEnvironment;
  readonly target: ComparedEnvironment;
  readonly values: readonly ComparedValue[];
  /** Null when both releases extend the same namespaces in the same order. */
  readonly extends: ComparedExtends | null;
}

/**
 * Reads a namespace in its own environment and in the target environment.
 *
 * @throws CenterError (rejects) `forbidden` unless you can view both; `not-found` for an unknown name.
 */
export async function readEnvironments(
  center: CenterClient,
  name: NamespaceName,
  targetEnv: string,
): Promise<EnvironmentPair> {
  if (name.env === targetEnv) {
    const message = `the source and the target are both '${targetEnv}'; choose two different environments`;
    throw new CenterError({ code: 'invalid', message, field: 'env' });
  }
  const source = await center.namespace(name);
  const target = await center.namespace({ ...name, env: targetEnv });
  // The config center reports a namespace in a misspelled environment as empty.
  for (const { env, current, draft } of [source, target]) {
    if (current !== null || draft !== null) continue;
    const known = (await center.envs()).map((each) => each.name);
    if (known.includes(env)) continue;
    const message = `there is no environment '${env}'; choose one of: ${known.join(', ')}`;
    throw new CenterError({ code: 'not-found', message, field: 'env' });
  }
  const { inherited } = await readInheritance(center, target, 'draft');
  return { source, target, ...(inherited.length > 0 && { targetInherited: inherited }) };
}

/**
 * Compares the current releases. Inherited values are not compared, but a value that would replace an inherited secret
 * counts as a secret.
 *
 * @throws ConfigModelError when a release cannot be parsed.
 */
export function compareReleases({ source, target, targetInherited = [] }: EnvironmentPair): Comparison {
  const inherited = new InheritedSecrets(targetInherited);
  const [from, to] = [entriesOf(source.current), entriesOf(target.current)];
  const [fromDraft, toDraft] = [draftEntries(source) ?? from, draftEntries(target) ?? to];
  const values = differingKeys(to, from).map((key): ComparedValue => {
    const [after, before] = [from.get(key), to.get(key)];
    const path = (after ?? before)?.path ?? key;
    const marks = marksOf(after?.value, fromDraft.get(key)?.value, before?.value, toDraft.get(key)?.value);
    const replaced = after && inherited.replacedBy(target.format, path, after.value);
    if (hasSecret(before?.value) || hasSecret(after?.value) || replaced !== undefined) {
      const onlyIn = after === undefined ? 'target' : (before ?? replaced) === undefined && 'source';
      return {
        path,
        isSecret: true,
        ...(onlyIn !== false && { onlyIn }),
        ...(isMovable(after?.value) && { isMovable: true }),
        ...marks,
      };
    }
    return { path, ...(before && { before: before.value }), ...(after && { after: after.value }), ...marks };
  });
  const [after, before] = [basesOf(source.current), basesOf(target.current)];
  const drafted = ({ draft, current }: NamespaceState): readonly string[] => basesOf(draft ?? current);
  return {
    source: environmentOf(source),
    target: environmentOf(target),
    values,
    extends: isSame(before, after)
      ? null
      : { before, after, ...marksOf(after, drafted(source), before, drafted(target)) },
  };
}

/** Values by unescaped path, because a dotted key and nested keys are one path to an application. */
export type Entries = ReadonlyMap<string, { readonly path: string; readonly value: ConfigValue }>;

export function entriesOf(document: DocumentText | null): Entries {
  return keyed(document === null ? new Map() : parseStored(document.format, document.content).values);
}

export function differingKeys(before: Entries, after: Entries): readonly string[] {
  return [...new Set([...after.keys(), ...before.keys()])].filter(
    (key) => !isSame(before.get(key)?.value, after.get(key)?.value),
  );
}

function keyed(values: ReadonlyMap<string, ConfigValue>): Entries {
  return new Map([...values].map(([path, value]) => [plainPath(path), { path, value }]));
}

/** Undefined without a draft, and for one with a syntax error. */
function draftEntries({ draft }: NamespaceState): Entries | undefined {
  const values = draft === null ? undefined : valuesOf(draft);
  return values && keyed(values);
}

type Value = ConfigValue | undefined;

function isMovable(value: Value): boolean {
  const sealed = sealedTextsIn(value);
  return sealed.length > 0 && sealed.every((text) => dataKeyIdOf(text) !== undefined);
}

function marksOf(source: Value, sourceDraft: Value, target: Value, targetDraft: Value): DraftMarks {
  const changed = isSame(targetDraft, source) ? 'promoted' : 'conflict';
  return {
    isDraftedInSource: !isSame(source, sourceDraft),
    targetDraft: isSame(targetDraft, target) ? 'unchanged' : changed,
  };
}

function basesOf(document: { readonly extends: readonly string[] } | null): readonly string[] {
  return (document?.extends ?? []).map((ref) => refText(parseRef(ref)));
}

function environmentOf(state: NamespaceState): ComparedEnvironment {
  const { env, current, draft, format } = state;
  const changes = changeCount(state);
  return {
    env,
    release: current?.release ?? null,
    format: current?.format ?? format,
    draft: draft === null || changes === 0 ? null : { changes, savedBy: draft.savedBy.name },
  };
}
