import { variableSecrets } from '../../config/model/variable-secrets.js';
import { isPlainObject } from '../../config/values/object-kinds.js';
import { isReleased } from '../../process/marks.js';
import { callers } from './callers.js';

interface CurrentVariables {
  isCurrent(name: string): boolean;
  text(name: string): string | undefined;
}

interface Read {
  readonly callers: readonly string[];
  /** Undefined if no release had a value for it. */
  readonly text: string | undefined;
}

/** A read whose result the application may have kept. */
export interface KeptRead {
  readonly reader: string;
  /** True if a read with this released value would have the same result. */
  matches(text: string | undefined): boolean;
}

/** These are on the call stacks of other readers. */
const notReaders = ['', 'Object', 'Array', 'ModuleRef', 'ConfigService'];
/** A seed script can read in a loop, and a testing module may never start. */
const readsMax = 200;
const namesMax = 2_000;
/** A shorter secret occurs in other values by coincidence. */
const distinctiveLength = 8;

/**
 * Records who reads variables during startup, as a Passport strategy reads its secret. Such a reader keeps its value,
 * unless it also follows the variable. The connection's options can depend on these reads, so which variables are live
 * is not known yet.
 */
export class VariableReaders {
  private readonly reads = new Map<string, Read[]>();
  /** The variables that each reader follows, by its name. */
  private readonly followers = new Map<string, readonly string[]>();
  private readonly replaced = new Set<string>();
  private readonly secrets = variableSecrets(process.env).filter(
    ({ text }) => text.length >= distinctiveLength,
  );
  private providers: ReadonlySet<string> = new Set();
  private phase: 'constructing' | 'bootstrapping' | 'running' = 'constructing';

  constructor(private readonly variables: CurrentVariables) {}

  /** @param value shows a secret that a `registerAs` factory has copied to another path. */
  served(path: string, value?: unknown): void {
    if (this.phase === 'running') return;
    const { variables } = this;
    this.record(path, variables.isCurrent(path) ? variables.text(path) : startupText(path));
    if (path in process.env) return;
    for (const { path: name, text } of this.secrets)
      if (contains(value, text)) this.record(name, startupText(name));
  }

  /** Records a reader that takes the variable from `process.env`. */
  addFixed(reader: string, name: string): void {
    this.addFollower(reader, []);
    this.reads.set(name, [...(this.reads.get(name) ?? []), { callers: [reader], text: startupText(name) }]);
  }

  /** Records a configuration factory's copy, unless a resource has replaced it. */
  addCopy(factory: string, name: string): void {
    if (!this.replaced.has(name)) this.addFixed(factory, name);
  }

  /** Adopting a resource usually leaves such a copy of its keys behind. {@link served} still notices reads of a secret. */
  addResourceKeys(variables: readonly string[]): void {
    for (const name of variables) this.replaced.add(name);
  }

  /** @param reader the name of a provider's class, or of a function that is on the call stack during its reads. */
  addFollower(reader: string, variables: readonly string[]): void {
    this.followers.set(reader, [...(this.followers.get(reader) ?? []), ...variables]);
  }

  /** Health checks and jobs begin now, and they read each time that they run. */
  beginBootstrap(providers: readonly object[]): void {
    const names = providers.map(
      (each) => (Object.getPrototypeOf(each) as object | null)?.constructor?.name ?? '',
    );
    this.providers = new Set(names.filter((name) => !notReaders.includes(name)));
    this.phase = 'bootstrapping';
  }

  endStartup(): void {
    this.phase = 'running';
  }

  /** Empty until the followers are known. */
  of(name: string): readonly KeptRead[] {
    if (this.phase === 'constructing') return [];
    return (this.reads.get(name) ?? []).flatMap(({ callers: names, text }) => {
      // A provider that reads through another one keeps the value itself.
      const reader = names.find((each) => this.providers.has(each) || this.followers.has(each));
      if (this.followers.get(reader ?? '')?.includes(name) === true) return [];
      return {
        reader: reader ?? 'the application',
        matches: (released) => released === text || (text === undefined && released === process.env[name]),
      };
    });
  }

  private record(name: string, text: string | undefined): void {
    const reads = this.reads.get(name) ?? [];
    if (reads.length >= readsMax || this.reads.size >= namesMax || !/^\w+$/.test(name)) return;
    const names = callers();
    if (this.phase === 'constructing' || names.includes('onApplicationBootstrap'))
      this.reads.set(name, [...reads, { callers: names, text }]);
  }
}

function startupText(name: string): string | undefined {
  return name in process.env && isReleased(process.env, name) ? process.env[name] : undefined;
}

function contains(value: unknown, text: string, depth = 0): boolean {
  if (typeof value === 'string') return value.includes(text);
  if (typeof value !== 'object' || value === null || depth > 4 || !isPlainObject(value)) return false;
  return Object.values(value).some((member) => contains(member, text, depth + 1));
}
