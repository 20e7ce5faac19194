import { membersOf, objectsIn } from '../values/objects-in.js';
import { type DocumentView } from './document-view.js';
import { type Secret, stringsIn } from './redaction.js';
import { variableSecrets } from './variable-secrets.js';

/** Bounds the memory, and the chance that a harmless message resembles a secret. */
const versionsMax = 8;

const secretProperties = new WeakMap<object, ReadonlySet<string>>();

/** Marks properties of a converted object as secret, whichever source their values have. */
export function declareSecrets(instance: object, properties: ReadonlySet<string>): void {
  secretProperties.set(instance, properties);
}

/**
 * The decrypted values that the application has received, also through its variables, and the values of its secret
 * properties. It can quote one long after a release has replaced it, for example from a connection pool that was created at startup.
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

  /** @param value the value of the config class `name`. */
  rememberValue(name: string, value: object, role: 'applied' | 'candidate'): void {
    for (const [owner, prefix] of objectsIn(value)) {
      for (const property of secretProperties.get(owner) ?? []) {
        const path = prefix === '' ? property : `${prefix}.${property}`;
        this.add(`${role} class ${name} ${path}`, path, textsIn(Reflect.get(owner, property)));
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

function textsIn(value: unknown): string[] {
  const members = [...objectsIn(value).keys()].flatMap((object): unknown[] =>
    object instanceof URL ? [object.href] : membersOf(object).map(([, member]) => member),
  );
  return [value, ...members].filter(
    (member): member is string => typeof member === 'string' && member !== '',
  );
}
