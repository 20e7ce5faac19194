import { createRequire, syncBuiltinESMExports } from 'node:module';
import { basename } from 'node:path';
import { isDeepStrictEqual, types } from 'node:util';
import { parentPort } from 'node:worker_threads';
import { isExitViolation } from '../base/exit-guard.js';
import { type Environment } from '../process/marks.js';
import {
  type Exports,
  hasEvidentSchema,
  importExports,
  isConfigFactory,
  isSchema,
  loadReflectMetadata,
  messagesOf,
  schemaIn,
} from './schema.js';
import { type SchemaFile, type SchemaResult, type SchemaTask } from './thread.js';

const require = createRequire(import.meta.url);
/** The errors of files that this thread cannot run with any variables. */
const unusableCodes =
  /MODULE_NOT_FOUND$|^ERR_(UNKNOWN_FILE_EXTENSION|WORKER_UNSUPPORTED_OPERATION|DLOPEN_FAILED)$/;

/** The thread of `SchemaThread`. */
export function serveChecks({ files }: SchemaTask): void {
  parentPort?.on('message', (variables: Environment) => {
    void new FactoryCheck(files.length === 1)
      .run(files, variables)
      .then((result) => parentPort?.postMessage(result, []));
  });
}

/** Loads the files and calls their factories, as a start of the application with these variables would. */
class FactoryCheck {
  private readonly violations: string[] = [];
  private readonly factories = new Set<(() => unknown) & { readonly KEY: unknown }>();
  private values: Exports | undefined;
  private isPartial = false;
  private readonly reads = new Set<string>();
  private schemas = 0;
  private isReusable = true;

  /** @param isOnlyFile a file that is named alone may have both a schema and factories. */
  constructor(private readonly isOnlyFile: boolean) {}

  async run(files: readonly SchemaFile[], variables: Environment): Promise<SchemaResult> {
    for (const name of Object.keys(process.env)) Reflect.deleteProperty(process.env, name);
    for (const [name, value] of Object.entries(variables)) if (value !== undefined) process.env[name] = value;
    for (const path of Object.keys(require.cache))
      if (!/[\\/]node_modules[\\/]/.test(path)) Reflect.deleteProperty(require.cache, path);
    try {
      for (const file of files) await this.add(file);
      for (const factory of this.factories)
        await this.attempt(/\((.*)\)$/.exec(String(factory.KEY))?.[1] ?? 'registerAs', factory);
      if (this.factories.size + this.schemas + this.violations.length === 0)
        throw new Error('no file exports a registerAs factory or a schema');
    } catch (error) {
      return { violations: [], failure: (error as Error).message, isReusable: false };
    }
    const { violations, values, isPartial, isReusable } = this;
    return { violations, values, isPartial, isReusable, reads: [...this.reads] };
  }

  /** @throws when the file cannot be used with any variables (rejects). */
  private async add({ path, exported, isNamed }: SchemaFile): Promise<void> {
    const all = await this.attempt(basename(path), () => recordingReads(this.reads, () => this.load(path)));
    if (all === undefined) return;
    const entries = Object.entries(all);
    const factories = entries.flatMap(([name, value]) =>
      (exported ?? name) === name && isConfigFactory(value) ? [value] : [],
    );
    for (const factory of factories) this.factories.add(factory);
    const others = Object.fromEntries(entries.filter(([, value]) => !isConfigFactory(value)));
    const hasBoth = this.isOnlyFile && exported === undefined && hasEvidentSchema(others);
    if (!isNamed || (factories.length > 0 && !hasBoth)) return;
    this.schemas += 1;
    const onValid = (values: Exports): void => {
      assignDefaults(values);
      const copyable = Object.entries(values).filter(isCopyable);
      this.isPartial ||= copyable.length < Object.keys(values).length;
      this.values = { ...this.values, ...Object.fromEntries(copyable) };
    };
    const violations = await schemaIn(others, exported)({ ...process.env }, onValid);
    // A validator's exit refers users to the instance's log, which does not get this thread's output.
    this.violations.push(
      ...violations.map((text) =>
        isExitViolation(text) ? text.replace('the validator', 'a config file') : text,
      ),
    );
  }

  private async load(path: string): Promise<Exports> {
    loadReflectMetadata(path);
    try {
      const exports: unknown = require(path);
      if (types.isModuleNamespaceObject(exports)) this.isReusable = false;
      return typeof exports === 'function' || isSchema(exports)
        ? { default: exports }
        : { ...(exports as Exports) };
    } catch (error) {
      this.isReusable = false;
      if (!/^ERR_REQUIRE_/.test(codeOf(error))) throw error;
      return importExports(path);
    }
  }

  private async attempt<T>(subject: string, step: () => T): Promise<Awaited<T> | undefined> {
    try {
      return await step();
    } catch (error) {
      if (unusableCodes.test(codeOf(error))) throw error;
      this.violations.push(...messagesOf(error).map((message) => `${subject}: ${message}`));
      return undefined;
    }
  }
}

/** Adds the names of the variables that are read during the work to `reads`. */
async function recordingReads<T>(reads: Set<string>, work: () => Promise<T>): Promise<T> {
  const environment = process.env;
  const read = (name: string | symbol): NodeJS.ProcessEnv => {
    if (typeof name === 'string') reads.add(name);
    return environment;
  };
  const replace = (next: NodeJS.ProcessEnv): void => {
    process.env = next;
    // For `import { env } from 'node:process'`.
    syncBuiltinESMExports();
  };
  replace(
    new Proxy(environment, {
      get: (_, name): unknown => Reflect.get(read(name), name),
      has: (_, name) => Reflect.has(read(name), name),
      set: (_, name, value) => Reflect.set(environment, name, value),
    }),
  );
  try {
    return await work();
  } finally {
    replace(environment);
  }
}

/** ConfigModule does this before it calls the factories. */
function assignDefaults(values: Exports): void {
  for (const [name, value] of Object.entries(values))
    if (['string', 'number', 'boolean'].includes(typeof value)) process.env[name] ??= String(value);
}

/** An instance of a class would arrive as a plain object. */
function isCopyable([, value]: readonly [string, unknown]): boolean {
  try {
    return isDeepStrictEqual(structuredClone(value), value);
  } catch {
    return false;
  }
}

function codeOf(error: unknown): string {
  return String((error as { readonly code?: unknown } | undefined)?.code);
}
