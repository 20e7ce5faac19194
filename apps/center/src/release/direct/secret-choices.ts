import { CenterError, type RollbackSecrets } from '@conclave/center-api';
import {
  familyOf,
  type NamespaceId,
  plainPath,
  refText,
  sealedTextsIn,
  secretsOf,
} from '@conclave/config-model';
import { type Changes } from '../../pipeline/changes/changes.js';
import { type Layer, type Version } from '../../pipeline/changes/effective-values.js';
import {
  currentVersion,
  readNamespace,
  type StoredNamespace,
} from '../../platform/namespace/stored-namespace.js';
import { type StoreClient } from '../../platform/runtime/runtime.js';
import { EffectiveSecrets } from '../restore/effective-secrets.js';
import { keepSecrets } from '../restore/kept-secrets.js';

/** The number of paths that an error message names. */
const pathsMax = 10;

/** The content of a rollback. `secrets` is absent if both releases have the same secrets. */
export interface ChosenSecrets {
  readonly content: string;
  readonly secrets?: RollbackSecrets;
}

/** An old password has often been revoked, and a new one may not fit the old values. So the user chooses. */
export class SecretChoices {
  constructor(
    private readonly client: StoreClient,
    private readonly changes: Changes,
  ) {}

  /**
   * Applies a choice to the release that a rollback restores. It does not authorize.
   *
   * @throws CenterError (rejects): `conflict` when secrets differ without a choice, `invalid` when they cannot be kept.
   */
  async apply(
    stored: StoredNamespace,
    former: Version & { readonly number: bigint },
    choice: RollbackSecrets | undefined,
  ): Promise<ChosenSecrets> {
    const { id } = stored;
    const [earlier, current] = [layerOf(id, former), layerOf(id, currentVersion(stored)!)];
    const masking = this.changes.newMasking();
    const declared = await masking.secretPaths(id);
    const hasCiphertext = secretsOf(current).length + secretsOf(earlier).length > 0;
    const kept = keepSecrets(earlier, current, {
      isSecret: ({ path, before, after }) =>
        [before, after].some((value) => sealedTextsIn(value).length > 0) ||
        declared.hides(path, before, after),
      cipher: hasCiphertext ? await masking.cipher(id) : undefined,
      selected: new Set(),
    });
    const effective = await EffectiveSecrets.of(masking, await this.withBases(current));
    const inherits = current.extends.length + earlier.extends.length > 0;
    const changesInherited =
      inherits && (await effective.changedBy(await this.withBases(kept.layer))).length > 0;
    if (kept.changed.length === 0 && !changesInherited) return { content: former.content };
    const name = `release ${former.number} of ${refText(id)}`;
    if (choice === undefined) throw choiceNeeded(name, kept.changed, changesInherited);
    if (choice === 'restore') return { content: former.content, secrets: choice };
    if (changesInherited) throw notKeepable(name, id);
    return { content: kept.layer.content, secrets: choice };
  }

  /** The release pipeline reports the bases whose formats do not match. */
  private async withBases(layer: Layer): Promise<readonly Layer[]> {
    const bases = layer.extends.map(async (base) => {
      const id = { ...base, env: layer.id.env };
      const version = currentVersion(await readNamespace(this.client, id, { includesDeleted: true }));
      const fits = version && layer.format !== 'text' && familyOf(version.format) === familyOf(layer.format);
      return fits === true ? [layerOf(id, version!)] : [];
    });
    return [...(await Promise.all(bases)).flat(), layer];
  }
}

function layerOf(id: NamespaceId, { format, content, extends: bases }: Version): Layer {
  return { id, format, content, extends: bases, isVisible: true };
}

/** It does not name inherited secrets, because the caller may not be allowed to view their base. */
function choiceNeeded(name: string, own: readonly string[], changesInherited: boolean): CenterError {
  const places = [
    ...own.slice(0, pathsMax).map((path) => plainPath(path) || 'the whole text'),
    ...(own.length > pathsMax ? [`and ${own.length - pathsMax} more`] : []),
    ...(changesInherited ? ['inherited secrets'] : []),
  ];
  const message =
    `${name} has other secrets than the current release (${places.join(', ')}), and those may have been revoked; ` +
    'nothing was changed; choose whether to keep the current secrets or restore the earlier ones';
  return new CenterError({ code: 'conflict', reason: 'secrets-differ', message });
}

function notKeepable(name: string, { app }: NamespaceId): CenterError {
  const message =
    `${name} inherits other secrets than the current release, so a rollback cannot keep them; nothing was changed; ` +
    `restore the app to that time instead, which keeps them: conclave config restore ${app} --to TIME`;
  return new CenterError({ code: 'invalid', field: 'secrets', message });
}
