import { type ChangedValue, type EditDraft, shownChange } from '@conclave/center-api';
import {
  type ConfigValue,
  differenceOf,
  type DocumentText,
  editDocument,
  type EnvFile,
  type ExpandedValues,
  expandReferences,
  isSealed,
  parseEnvFile,
  parseStored,
  type PastedKind,
  plainPath,
  readPasted,
  type References,
  type SecretPaths,
  variablesIncluding,
} from '@conclave/config-model';
import { type Inherited, pathsBlankingSecrets } from './blanked-secrets.js';

/** A pasted value that can be encrypted. */
export interface PastedKey {
  readonly path: string;
  /** `secret`: it is declared as a secret, or replaces or includes one, so it is always encrypted. */
  readonly state: 'plain' | 'chosen' | 'secret';
}

export interface PasteReading extends Partial<
  Pick<EnvFile & ExpandedValues, 'repeated' | 'truncated' | 'unbraced' | 'unresolved'>
> {
  readonly edit: EditDraft;
  readonly changes: readonly ChangedValue[];
  readonly keys: readonly PastedKey[];
  /** The paths that are left out, because their values would blank a secret or include a blanked one. */
  readonly leftOut?: readonly string[];
  readonly error?: unknown;
}

export interface Pasted {
  readonly kind: PastedKind;
  readonly text: string;
  /** The paths that the user chose to encrypt. Those that the text no longer has are ignored. */
  readonly chosen: readonly string[];
  /** Expands the references in `.env` text. */
  readonly expand?: boolean | undefined;
  /** With `expand`, also expands references without braces. */
  readonly expandAll?: boolean | undefined;
}

type Values = ReadonlyMap<string, ConfigValue>;

const nothing: PasteReading = { edit: {}, changes: [], keys: [] };
/** Stands for a ciphertext in the preview, which then shows the kind of change instead of the value. */
const ciphertext = 'enc:v0:';

/** The preview comes from the edit itself, so it also lists the keys that a pasted value replaces. */
export function readPaste(
  { kind, text, chosen, expand = false, expandAll }: Pasted,
  { format, content }: DocumentText,
  declared: SecretPaths,
  inherited: Inherited = { values: [], isComplete: true },
): PasteReading {
  if (text.trim() === '') return nothing;
  try {
    const present = parseStored(format, content).values;
    const given = readPasted(kind, text);
    const file = kind === 'env' ? parseEnvFile(text) : undefined;
    const expanded = file !== undefined && expand ? expandReferences(file.values, expandAll) : undefined;
    const pasted = new Map(expanded?.values ?? given);
    const blanking = pathsBlankingSecrets(pasted, present, inherited);
    const leftOut = [...blanking, ...(expanded ? variablesIncluding(expanded.references, blanking) : [])];
    for (const path of leftOut) pasted.delete(path);
    const ownKeys = keysOf(pasted, present, chosen, declared);
    const keys =
      expanded === undefined ? ownKeys : withIncludedSecrets(ownKeys, expanded.references, inherited);
    const encrypt = keys
      .filter(({ state }) => state === 'chosen' || state === 'secret')
      .map(({ path }) => path);
    const shown = new Map([...pasted, ...encrypt.map((path) => [path, ciphertext] as const)]);
    const paths = differenceOf(present, shown).flatMap(({ path, after }) =>
      after === undefined ? [] : [path],
    );
    const edited = editDocument(format, content, new Map(paths.map((path) => [path, shown.get(path)])));
    const set = Object.fromEntries(paths.map((path) => [path, pasted.get(path)!]));
    // The config center knows which values replace a secret, but not which include one.
    const named = keys
      .filter(
        ({ state }, at) => state === 'chosen' || (state === 'secret' && ownKeys[at]!.state !== 'secret'),
      )
      .map(({ path }) => path);
    const { repeated = [], truncated = [] } = file ?? {};
    return {
      edit: { set, ...(named.length > 0 && { encrypt: named }) },
      changes: differenceOf(present, parseStored(format, edited).values).map((each) =>
        shownChange(each, declared),
      ),
      keys,
      leftOut,
      repeated,
      truncated,
      ...(expanded && { unbraced: expanded.unbraced, unresolved: expanded.unresolved }),
    };
  } catch (error) {
    return { ...nothing, error };
  }
}

/** Keeps the order of the keys. The config center also encrypts a value that overrides an inherited secret. */
function withIncludedSecrets(
  keys: readonly PastedKey[],
  references: References,
  inherited: Inherited,
): PastedKey[] {
  const pathsOf = (wanted: PastedKey['state']): string[] =>
    keys.filter(({ state }) => state === wanted).map(({ path }) => path);
  const overridden = inherited.values
    .filter(({ value }) => typeof value === 'string' && isSealed(value))
    .map(({ path }) => plainPath(path));
  const secret = new Set(
    variablesIncluding(references, [...pathsOf('chosen'), ...pathsOf('secret'), ...overridden]),
  );
  return keys.map(({ path, state }) => ({ path, state: secret.has(path) ? 'secret' : state }));
}

function keysOf(
  pasted: Values,
  present: Values,
  chosen: readonly string[],
  declared: SecretPaths,
): PastedKey[] {
  const isSecret = (value: ConfigValue): boolean => typeof value === 'string' && isSealed(value);
  const secrets = new Set(
    [...present].flatMap(([path, value]) => (isSecret(value) ? [plainPath(path)] : [])),
  );
  const texts = new Map(
    [...pasted].flatMap(([path, value]) =>
      typeof value === 'object' || value === '' || isSecret(value) ? [] : [[path, String(value)] as const],
    ),
  );
  return [...texts].map(([path, text]) => {
    const isNewDeclared = declared.hides(path, text) && present.get(path) !== pasted.get(path);
    if (secrets.has(plainPath(path)) || isNewDeclared) return { path, state: 'secret' };
    return { path, state: chosen.includes(path) ? 'chosen' : 'plain' };
  });
}
