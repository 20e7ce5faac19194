import {
  ConfigModelError,
  type ConfigValue,
  type DocumentText,
  editDocument,
  isTree,
  parseStored,
  pathSegment,
  sameValue,
  sealedTextsIn,
  valueAt,
  valuesOf,
} from '@conclave/config-model';
import { DocumentRejection } from './archived-document.js';

export interface KeptSecrets {
  /** The file's text with the kept secrets. */
  readonly content: string;
  readonly kept: readonly string[];
  /** The paths of list items that have secrets, and that the file no longer has. */
  readonly removed: readonly string[];
}

interface Findings {
  readonly edits: Map<string, ConfigValue>;
  readonly removed: string[];
}

type List = readonly ConfigValue[];

/**
 * Adds the secrets of the existing document that a file omits or leaves empty.
 *
 * @throws DocumentRejection when the file has no place for one of them.
 */
export function withOmittedSecrets(file: DocumentText, existing: DocumentText | undefined): KeptSecrets {
  const secrets = [...((existing && valuesOf(existing)) ?? [])].filter(([, value]) => hasSecret(value));
  if (secrets.length === 0) return { content: file.content, kept: [], removed: [] };
  const { values, tree } = parseStored(file.format, file.content);
  const found: Findings = { edits: new Map(), removed: [] };
  for (const [path, value] of secrets) collect(value, values.get(path) ?? valueAt(tree, path), path, found);
  const kept = [...found.edits.keys()];
  const content = kept.length === 0 ? file.content : edited(file, found.edits);
  if (content !== undefined) return { content, kept, removed: found.removed };
  throw new DocumentRejection(
    `it omits secrets (${kept.join(', ')}), and its structure has no place for them; change the file, or remove them first with \`conclave config set --unset\``,
  );
}

function collect(before: ConfigValue, given: ConfigValue | undefined, path: string, found: Findings): void {
  if (!hasSecret(before)) return;
  if (isTree(before) && (isBlank(given) || isTree(given!))) {
    for (const [name, member] of Object.entries(before)) {
      const own = isBlank(given) ? undefined : valueAt(given as typeof before, pathSegment(name));
      collect(member, own, `${path}.${pathSegment(name)}`, found);
    }
  } else if (isBlank(given)) found.edits.set(path, before);
  else if (isList(before) && isList(given)) {
    const matches = matchItems(before, given);
    for (const [at, item] of before.entries()) {
      const match = matches.get(at);
      if (match !== undefined) collect(item, given[match], `${path}.${match}`, found);
      else if (hasSecret(item)) found.removed.push(`${path}.${at}`);
    }
  } else if (typeof before !== 'string') found.removed.push(path);
}

/**
 * The new index of each item, so that a password stays with its host when items move. Items match by all plain
 * fields, then by the first one, then by position if the list has kept its length.
 */
function matchItems(before: List, given: List): ReadonlyMap<number, number> {
  const fields = before.filter(isTree).flatMap((item) => Object.entries(item));
  const secret = new Set(fields.filter(([, value]) => hasSecret(value)).map(([name]) => name));
  const plain = [...new Set(fields.map(([name]) => name))].filter((name) => !secret.has(name));
  const byFields = (names: readonly string[]) => (item: ConfigValue) =>
    JSON.stringify(isTree(item) ? names.map((name) => item[name]) : item);
  const identities: ((item: ConfigValue, at: number) => string)[] = [
    byFields(plain),
    byFields(plain.slice(0, 1)),
  ];
  if (before.length === given.length) identities.push((_, at) => String(at));
  const matches = new Map<number, number>();
  for (const identityOf of identities) {
    const taken = new Set(matches.values());
    const free = new Map<string, number[]>();
    for (const [at, item] of [...given.entries()].filter(([index]) => !taken.has(index))) {
      const identity = identityOf(item, at);
      if (!free.has(identity)) free.set(identity, []);
      free.get(identity)!.push(at);
    }
    for (const [at, item] of before.entries()) {
      const match = matches.has(at) ? undefined : free.get(identityOf(item, at))?.shift();
      if (match !== undefined) matches.set(at, match);
    }
  }
  return matches;
}

/** Undefined when the edits fail, or would replace a value of the file. */
function edited(
  { format, content }: DocumentText,
  edits: ReadonlyMap<string, ConfigValue>,
): string | undefined {
  try {
    const text = editDocument(format, content, edits);
    const { values } = parseStored(format, text);
    const isIntact = [...parseStored(format, content).values].every(
      ([path, value]) => isBlank(value) || sameValue(value, {}) || values.has(path),
    );
    return isIntact ? text : undefined;
  } catch (error) {
    if (error instanceof ConfigModelError) return undefined;
    throw error;
  }
}

function hasSecret(value: ConfigValue): boolean {
  return sealedTextsIn(value).length > 0;
}

function isBlank(value: ConfigValue | undefined): boolean {
  return value === undefined || value === null || value === '';
}

function isList(value: ConfigValue | undefined): value is List {
  return Array.isArray(value);
}
