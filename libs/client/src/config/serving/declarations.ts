import {
  combinedOpenness,
  type ConfigValue,
  type DeclaredKey,
  declaredLimits,
  type DeclaredNamespace,
  type DeclaredType,
  isReportable,
  keyUse,
  mergeKeys,
  type VariableOptions,
} from '@conclave/config-model';
import { type ConfigClassDefinition } from '../model/config-class.js';
import { type Secret } from '../model/redaction.js';
import { isPartOfAny } from '../model/variable-secrets.js';
import { restartPathsOf } from './startup-values.js';

type Definition = Pick<ConfigClassDefinition<object>, 'name' | 'properties' | 'declare' | 'restartOnly'>;
type Environment = Readonly<Record<string, string | undefined>>;

/** Shorter values of environment variables occur in strings by coincidence. */
const telltaleLength = 8;

/** What the application reads, by `app/namespace`. A reader stays declared after it has closed. */
export class Declarations {
  private readonly classes = new Set<string>();
  /** What config classes read, and so validate. */
  private readonly validated = new Map<string, DeclaredNamespace>();
  private readonly declared = new Map<string, DeclaredNamespace>();
  private readonly restartOnly = new Map<string, ReadonlySet<string>>();
  private all: ReadonlyMap<string, DeclaredNamespace> = new Map();

  /** Changes its identity whenever a reader is added. */
  get namespaces(): ReadonlyMap<string, DeclaredNamespace> {
    return this.all;
  }

  /** The input of the default build. It leaves out defaults, which can differ between instances of one build. */
  get signature(): unknown {
    const shapes = [...this.declared].map(([name, { keys, isOpen }]) =>
      JSON.stringify([name, isOpen, keys.map(({ path, type, secret }) => [path, type, secret])]),
    );
    return [[...this.classes].sort(), shapes.sort()];
  }

  /** Declares a reader whose keys cannot be known. @param variables set if it gets them only as variables. */
  addOpaque(name: string, variables?: VariableOptions): void {
    const added = { keys: [], isOpen: true, ...(variables && { variables: [variables] }) };
    if (!isUnlimited(this.declared.get(name))) this.add(name, added);
  }

  /**
   * Declares that the application has taken a whole document. That can happen at any time, so it does not change the
   * build. Returns false if it is no news.
   */
  addWholeDocument(name: string): boolean {
    if (isUnlimited(this.all.get(name))) return false;
    this.publish(name, { keys: [], isOpen: true });
    return true;
  }

  /** Returns a test of whether the application can read a path. */
  useOf(name: string): (path: string) => boolean {
    return keyUse(this.all.get(name) ?? { keys: [], isOpen: true });
  }

  /** Returns a test of whether a config class reads a path. */
  validationOf(name: string): (path: string) => boolean {
    return keyUse(this.validated.get(name) ?? { keys: [], isOpen: false });
  }

  /** The paths that config classes get only at a restart. */
  restartPaths(name: string): readonly string[] {
    return [...(this.restartOnly.get(name) ?? [])];
  }

  addClass(
    name: string,
    definition: Definition,
    environment: Environment,
    secrets: readonly Secret[] = [],
  ): void {
    this.classes.add(`${name} ${definition.name}`);
    this.restartOnly.set(
      name,
      new Set([...this.restartPaths(name), ...(restartPathsOf(definition) ?? ['*'])]),
    );
    const all = keysOf(definition);
    const keys = (all ?? []).filter(({ path }) => path.length <= declaredLimits.path);
    // An initializer such as `url = process.env.DATABASE_URL` makes a deployment's value look like a default.
    const variables = [...Object.values(process.env), ...Object.values(environment)];
    const safe = keys.map(({ default: initial, ...key }) =>
      isReportable(initial) && !quotesAny(initial, variables) && !revealsSecret(initial, secrets)
        ? { ...key, default: initial }
        : key,
    );
    const isKnown = definition.properties !== undefined || definition.declare !== undefined;
    const added = { keys: safe, isOpen: !isKnown || keys.length !== all?.length };
    this.validated.set(name, combined(this.validated.get(name), added));
    this.add(name, added);
  }

  private add(name: string, added: DeclaredNamespace): void {
    this.declared.set(name, combined(this.declared.get(name), added));
    this.publish(name, added);
  }

  private publish(name: string, added: DeclaredNamespace): void {
    this.all = new Map([...this.all, [name, combined(this.all.get(name), added)]]);
  }
}

function isUnlimited(declared: DeclaredNamespace | undefined): boolean {
  return declared?.isOpen === true && declared.variables === undefined;
}

/** The keys of `first` take precedence. */
export function combined(first: DeclaredNamespace | undefined, second: DeclaredNamespace): DeclaredNamespace {
  return {
    keys: mergeKeys([...(first?.keys ?? []), ...second.keys]),
    ...combinedOpenness(first === undefined ? [second] : [first, second]),
  };
}

export function typeOfValue(value: unknown): DeclaredType | undefined {
  if (typeof value === 'string') return 'string';
  if (typeof value === 'boolean') return 'boolean';
  if (typeof value === 'number' || typeof value === 'bigint') return 'number';
  if (Array.isArray(value)) return 'array';
  return value?.constructor === Object ? 'object' : undefined;
}

/** Undefined when `declare` fails: a report must not stop the application from reading its configuration. */
export function keysOf({ declare, properties = {} }: Definition): readonly DeclaredKey[] | undefined {
  try {
    if (declare !== undefined) return declare();
  } catch {
    return undefined;
  }
  return Object.entries(properties).map(([name, { path = name, default: initial, parse }]) =>
    parse === undefined ? { path, type: typeOfValue(initial), default: initial as ConfigValue } : { path },
  );
}

/** True for a value that quotes a secret, or was taken from one, such as the password of a URL. */
export function revealsSecret(value: ConfigValue, secrets: readonly Secret[]): boolean {
  const texts = secrets.map(({ text }) => text);
  return quotesAny(value, texts) || isPartOfAny(value, secrets);
}

function quotesAny(value: ConfigValue, variables: readonly (string | undefined)[]): boolean {
  if (typeof value === 'object' && value !== null) {
    return (Object.values(value) as ConfigValue[]).some((member) => quotesAny(member, variables));
  }
  if (typeof value !== 'string' || value === '') return false;
  return variables.some((text = '') =>
    text.length < telltaleLength ? value === text : value.includes(text),
  );
}
