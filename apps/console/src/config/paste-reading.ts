import { type ChangedValue, type EditDraft, shownChange } from '@conclave/center-api';
import {
  type ConfigValue,
  differenceOf,
  type DocumentText,
  editDocument,
  type EnvFile,
  isSealed,
  likelySecrets,
  parseEnvFile,
  parseStored,
  type PastedKind,
  plainPath,
  readPasted,
  type SecretPaths,
} from '@conclave/config-model';

/** A pasted value that can be encrypted. */
export interface PastedKey {
  readonly path: string;
  /** `secret`: it replaces a secret, so it is always encrypted. `likely`: it is not chosen, but probably should be. */
  readonly state: 'plain' | 'likely' | 'chosen' | 'secret';
}

export interface PasteReading extends Partial<Pick<EnvFile, 'repeated' | 'truncated'>> {
  readonly edit: EditDraft;
  readonly changes: readonly ChangedValue[];
  readonly keys: readonly PastedKey[];
  readonly error?: unknown;
}

export interface Pasted {
  readonly kind: PastedKind;
  readonly text: string;
  /** The paths that the user chose to encrypt. Those that the text no longer has are ignored. */
  readonly chosen: readonly string[];
}

type Values = ReadonlyMap<string, ConfigValue>;

const nothing: PasteReading = { edit: {}, changes: [], keys: [] };
/** Stands for a ciphertext in the preview, which then shows the kind of change instead of the value. */
const ciphertext = 'enc:v0:';

/** The preview comes from the edit itself, so it also lists the keys that a pasted value replaces. */
export function readPaste(
  { kind, text, chosen }: Pasted,
  { format, content }: DocumentText,
  declared: SecretPaths,
): PasteReading {
  if (text.trim() === '') return nothing;
  try {
    const present = parseStored(format, content).values;
    const pasted = readPasted(kind, text);
    const keys = keysOf(pasted, present, chosen, declared);
    const encrypt = keys
      .filter(({ state }) => state === 'chosen' || state === 'secret')
      .map(({ path }) => path);
    const shown = new Map([...pasted, ...encrypt.map((path) => [path, ciphertext] as const)]);
    const paths = differenceOf(present, shown).flatMap(({ path, after }) =>
      after === undefined ? [] : [path],
    );
    const edited = editDocument(format, content, new Map(paths.map((path) => [path, shown.get(path)])));
    const set = Object.fromEntries(paths.map((path) => [path, pasted.get(path)!]));
    const named = keys.filter(({ state }) => state === 'chosen').map(({ path }) => path);
    const { repeated = [], truncated = [] } = kind === 'env' ? parseEnvFile(text) : {};
    return {
      edit: { set, ...(named.length > 0 && { encrypt: named }) },
      changes: differenceOf(present, parseStored(format, edited).values).map((each) =>
        shownChange(each, declared),
      ),
      keys,
      repeated,
      truncated,
    };
  } catch (error) {
    return { ...nothing, error };
  }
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
  const likely = new Set([...likelySecrets(texts, chosen), ...declared.cleartextIn(texts)]);
  return [...texts.keys()].map((path) => {
    if (secrets.has(plainPath(path))) return { path, state: 'secret' };
    if (chosen.includes(path)) return { path, state: 'chosen' };
    return { path, state: likely.has(path) ? 'likely' : 'plain' };
  });
}
