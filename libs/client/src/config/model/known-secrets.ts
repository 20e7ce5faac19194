import { type DocumentView } from './document-view.js';
import { type Secret, stringsIn } from './redaction.js';
import { variableSecrets } from './variable-secrets.js';

/** Bounds the memory, and the chance that a harmless message resembles a secret. */
const versionsMax = 8;

/**
 * The decrypted values that the application has received, also through its variables. It can quote one long after a release has replaced it,
 * for example from a connection pool that was created at startup.
 *
 * Invariant: each path keeps its first version and the most recent ones. Candidates have their own history, so
 * that preflight checks cannot displace an applied value.
 */
export class KnownSecrets {
  private readonly histories = new Map<string, { readonly path: string; readonly versions: string[][] }>();

  get all(): readonly Secret[] {
    const received = [...this.histories.values()].flatMap(({ path, versions }) =>
      versions.flat().map((text) => ({ path, text })),
    );
    return [...received, ...variableSecrets(process.env)];
  }

  remember(views: Iterable<DocumentView>, role: 'applied' | 'candidate'): void {
    for (const { namespace, origins, values } of views) {
      for (const [path, { secret }] of origins) {
        if (secret === true) this.add(`${role} ${namespace} ${path}`, path, [...stringsIn(values.get(path))]);
      }
    }
  }

  private add(key: string, path: string, texts: string[]): void {
    const [first = texts, ...later] = this.histories.get(key)?.versions ?? [];
    const differs = (version: string[]): boolean => JSON.stringify(version) !== JSON.stringify(texts);
    const recent = differs(first) ? [...later.filter(differs), texts] : later;
    this.histories.set(key, { path, versions: [first, ...recent.slice(1 - versionsMax)] });
  }
}
