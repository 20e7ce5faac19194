import { type Found } from '@conclave/center-api';
import { type NamespaceId, secretMask, type SecretPaths } from '@conclave/config-model';
import { type DeclaredSecrets } from '../../fleet/declared/declared-secrets.js';
import { hasWords } from '../index/path-words.js';
import { excerpt } from './excerpt.js';

/** A value of a namespace. The text of an encrypted one is empty. */
export interface ValueText extends NamespaceId {
  readonly path: string;
  readonly text: string;
}

/** Matches values with the words of one search. It reads each namespace's secret flags once. */
export class ValueMatcher {
  private readonly secrets = new Map<string, SecretPaths>();

  /** @param words in lower case. */
  constructor(
    private readonly declared: DeclaredSecrets,
    readonly words: readonly string[],
  ) {}

  /** True when the name and the text have every word. The text may be a secret, so only {@link found} can be shown. */
  hasWords({ app, namespace, path, text }: ValueText): boolean {
    return hasWords(`${app}/${namespace} ${path} ${text}`.toLowerCase(), this.words);
  }

  /**
   * The result for a matching value. A secret is masked, and is dropped unless its name alone has every word.
   *
   * @param origin for an inherited value: that of the base, which can declare it secret too.
   */
  async found(value: ValueText, origin: ValueText = value): Promise<Found | undefined> {
    const { env, app, namespace, path, text } = value;
    const place = { kind: 'value', env, app, namespace, path } as const;
    const isSecret = text !== '' && ((await this.isSecret(value)) || (await this.isSecret(origin)));
    if (!isSecret) return { ...place, text: excerpt(text, this.words) };
    return this.hasWords({ ...value, text: '' }) ? { ...place, text: secretMask } : undefined;
  }

  private async isSecret({ env, app, namespace, path }: ValueText): Promise<boolean> {
    const id = JSON.stringify([env, app, namespace]);
    const secrets = this.secrets.get(id) ?? (await this.declared.of({ env, app, namespace }));
    this.secrets.set(id, secrets);
    return secrets.overlaps(path);
  }
}
