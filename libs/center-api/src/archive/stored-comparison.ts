import {
  differenceOf,
  type DocumentText,
  isSealed,
  leafChanges,
  plainPath,
  type ValueChange,
  valuesOf,
} from '@conclave/config-model';
import { allows, type Grant } from '../access.js';
import { type CenterClient } from '../center-client.js';
import { settingsBetween } from '../draft-changes.js';
import { CenterError } from '../failure.js';
import {
  type Inheritance,
  InheritedSecrets,
  readInheritance,
  withInheritedSecretsKept,
} from '../inherited-secrets.js';
import { isBlank } from '../secret-gaps.js';
import { type NamespaceName, type NamespaceState } from '../namespace.js';
import { type ArchivedDocument, DocumentRejection } from './archived-document.js';
import { withOmittedSecrets } from './omitted-secrets.js';

/** How a file compares with a stored document. It has paths, and never values. */
export interface Comparison {
  /** `none`: there is no such document. `unknown`: nothing differs, but some secrets could not be compared. */
  readonly state: 'same' | 'differs' | 'none' | 'unknown';
  /** The paths whose values differ. */
  readonly paths?: readonly string[];
  readonly settings?: readonly ('format' | 'extends')[];
  /** The paths of the secrets that could not be decrypted, and of empty values where a hidden base may have one. */
  readonly uncompared?: readonly string[];
}

type ComparedFile = DocumentText & Pick<ArchivedDocument, 'extends' | 'encrypt'>;
type Side = 'draft' | 'current';

/** Compares the values of a file with one namespace. Comments, order and the spelling of paths do not count. */
export class StoredComparison {
  /** By ciphertext. Each decryption is audited, so a secret that the draft shares with the release has only one. */
  private readonly cleartexts = new Map<string, string | undefined>();
  private readonly inheritances = new Map<Side, Promise<Inheritance>>();

  constructor(
    private readonly center: CenterClient,
    private readonly grants: readonly Grant[],
    private readonly state: NamespaceState | undefined,
  ) {}

  inheritance(wanted: Side): Promise<Inheritance> {
    const side = this.state?.draft === null ? 'current' : wanted;
    if (!this.inheritances.has(side))
      this.inheritances.set(side, readInheritance(this.center, this.state, side));
    return this.inheritances.get(side)!;
  }

  async compare(file: ComparedFile, side: Side): Promise<Comparison> {
    const { state } = this;
    const stored = state?.[side] ?? undefined;
    if (state === undefined || stored === undefined) return { state: 'none' };
    const settings = settingsBetween(stored, {
      format: file.format,
      extends: file.extends ?? stored.extends,
    });
    const chosen = new Set(file.encrypt);
    const { inherited, hasHiddenBases } = await this.inheritance(side);
    const secrets = new InheritedSecrets(inherited, file.extends);
    const changes = changesOf(file, stored, secrets, chosen);
    if (changes === undefined) return { state: 'differs' };
    const paths: string[] = [];
    const uncompared: string[] = [];
    for (const change of changes) {
      const base = secrets.all.find(({ path }) => `${change.path}.`.startsWith(`${path}.`))?.origin;
      const owner = { env: state.env, app: (base ?? state).app, namespace: (base ?? state).namespace };
      const mayBeHidden = hasHiddenBases && change.before === undefined && isBlank(change.after);
      const isSame = mayBeHidden
        ? undefined
        : await this.isSameSecret(owner, base === undefined ? side : 'current', change);
      if (isSame !== true) (isSame === false ? paths : uncompared).push(plainPath(change.path));
    }
    return {
      state: paths.length + settings.length > 0 ? 'differs' : uncompared.length > 0 ? 'unknown' : 'same',
      ...(paths.length > 0 && { paths }),
      ...(settings.length > 0 && { settings: settings.map(({ setting }) => setting) }),
      ...(uncompared.length > 0 && { uncompared }),
    };
  }

  /** Undefined when the stored secret cannot be decrypted. */
  private async isSameSecret(
    owner: NamespaceName,
    side: Side,
    { path, before, after }: ValueChange,
  ): Promise<boolean | undefined> {
    if (typeof before !== 'string' || !isSealed(before)) return false;
    if (after === undefined || typeof after === 'object' || isSealed(String(after))) return false;
    if (!this.cleartexts.has(before)) this.cleartexts.set(before, await this.reveal(owner, side, path));
    const cleartext = this.cleartexts.get(before);
    return cleartext === undefined ? undefined : cleartext === String(after);
  }

  private async reveal(name: NamespaceName, side: Side, path: string): Promise<string | undefined> {
    if (!allows(this.grants, 'revealer', name)) return undefined;
    try {
      return (await this.center.secrets.reveal(name, side === 'draft' ? { path, from: side } : { path }))
        .value;
    } catch (error) {
      // The application may have encrypted the value itself, or the center may lack the keyring.
      if (error instanceof CenterError) return undefined;
      throw error;
    }
  }
}

/** The changes by the stored spelling of each path. Undefined when the two documents have no common structure. */
function changesOf(
  file: DocumentText,
  stored: DocumentText,
  secrets: InheritedSecrets,
  chosen: ReadonlySet<string>,
): readonly ValueChange[] | undefined {
  const [own, given] = [valuesOf(stored), valuesWithSecrets(file, stored, secrets)];
  if (own === undefined || given === undefined) return undefined;
  const overridden = [...given.keys()].flatMap((path) => secrets.at(path) ?? []);
  const before = new Map([...own, ...overridden.map(({ path, value }) => [path, value] as const)]);
  const spellings = new Map([...before.keys()].map((path) => [plainPath(path), path]));
  const after = new Map([...given].map(([path, value]) => [spellings.get(plainPath(path)) ?? path, value]));
  // Encrypting a value is a change, even if its cleartext stays the same.
  const encrypted = [...before].flatMap(([path, value]) =>
    chosen.has(plainPath(path)) && value === after.get(path) && value !== '' && !isSealed(String(value))
      ? [{ path, before: value, after: value }]
      : [],
  );
  return [...differenceOf(before, after).flatMap(leafChanges), ...encrypted];
}

function valuesWithSecrets(
  file: DocumentText,
  stored: DocumentText,
  secrets: InheritedSecrets,
): ReturnType<typeof valuesOf> {
  try {
    const { format } = file;
    const { content } = withInheritedSecretsKept(file, secrets, 'import');
    return (
      valuesOf(file) && valuesOf({ format, content: withOmittedSecrets({ format, content }, stored).content })
    );
  } catch (error) {
    if (error instanceof DocumentRejection || error instanceof CenterError) return undefined;
    throw error;
  }
}
