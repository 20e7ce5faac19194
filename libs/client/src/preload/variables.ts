import {
  isScalar,
  mergeNamespaces,
  plainPath,
  renderVariables,
  secretVariablesMark,
  variableNaming,
  type VariableOptions,
} from '@conclave/config-model';
import { InvalidArgumentError } from '../base/errors.js';
import { shownName } from '../config/model/config-options.js';
import { type DocumentView } from '../config/model/document-view.js';
import { stringsIn } from '../config/model/redaction.js';
import { differs } from '../config/serving/startup-values.js';
import { type Environment, setMarked } from '../process/marks.js';
import { type ProcessPlan, variablesToSet, variableText } from '../process/process-plan.js';
import { type Exports, redactedViolations, type ReleasedEnvironment, type SchemaCheck } from './schema.js';

/** By the names that the SDK shows, which omit the own app. */
export type Documents = ReadonlyMap<string, DocumentView>;

export type PreloadPlan = ProcessPlan & { readonly variables: VariableOptions };

export interface VariablesContext {
  readonly environment: Environment;
  readonly root: string;
  /** The values in `.env`. */
  readonly fileValues: Readonly<Record<string, string>>;
  /** The variables that a file in the start command has set, as with `--env-file`. Default: none. */
  readonly fromFiles?: Readonly<Record<string, string>>;
  /** Undefined without a schema. */
  readonly loadSchema: ((released: ReleasedEnvironment) => Promise<SchemaCheck>) | undefined;
  readonly warn: (message: string) => void;
}

const namedMax = 10;
/** Far more than the number of validations that run at once. */
const rememberedValidations = 32;

/**
 * Turns releases into variables of this process, once, and validates later releases for its next start.
 *
 * Invariant: a variable that was set before the preload is never changed, unless it comes from a file.
 */
export class Variables {
  readonly naming: ReturnType<typeof variableNaming>;
  /** What the schema gives the applied variables when a release lacks them. Undefined until it has returned values. */
  defaults: Map<string, unknown> | undefined;
  /** The variables that take precedence over a release. */
  private readonly preset: ReadonlySet<string>;
  private readonly fromFiles: Readonly<Record<string, string>>;
  /** The schema's defaults and conversions at the start, as `NAME=value`. ConfigModule copies them into the environment. */
  private readonly startResults = new Set<string>();
  private applied: ReadonlyMap<string, string> = new Map();
  private views: ReadonlyMap<string, DocumentView> = new Map();
  private schema: Promise<SchemaCheck> | undefined;
  private readonly warned = new Set<string>();
  private readonly namedLines = new Set<string>();
  /** For each recent validation, newest first: the schema's results that differ from their input, by `NAME=value`. */
  private conversions: readonly Map<string, unknown>[] = [];

  constructor(
    readonly plan: PreloadPlan,
    private readonly context: VariablesContext,
  ) {
    this.naming = variableNaming(plan.variables);
    this.fromFiles = context.fromFiles ?? {};
    this.preset = new Set(Object.keys(context.environment)).difference(new Set(Object.keys(this.fromFiles)));
  }

  /** The document that the variables came from. @param name `app/namespace`. */
  startupView(name: string): DocumentView | undefined {
    return this.views.get(name);
  }

  /** Returns the violations, without secrets. @throws for a release that gives no variables, or an unusable schema (rejects). */
  async validate(documents: Documents): Promise<readonly string[]> {
    const variables = this.render(documents);
    const check = await this.schemaWith(variables);
    const all = {
      ...this.context.fileValues,
      ...this.fromFiles,
      ...Object.fromEntries([...this.otherInputs(), ...variables]),
    };
    if (check === undefined) return [];
    const recording: SchemaCheck = (input) =>
      check(input, (output) => {
        const results = new Map(
          [...variables.keys()].map((name) => [`${name}=${input[name]}`, output[name]]),
        );
        this.conversions = [results, ...this.conversions].slice(0, rememberedValidations);
        if (this.views.size === 0) this.rememberStartResults(input, output);
        this.defaults ??= new Map();
        for (const name of this.applied.keys())
          if (!variables.has(name)) this.defaults.set(name, name in output ? output[name] : input[name]);
      });
    return redactedViolations(recording, { ...all, ...this.secretMark(documents, variables) });
  }

  /** The variables that the next start has without a release. A schema may reject its own result as an input. */
  private otherInputs(): readonly (readonly [string, string | undefined])[] {
    return Object.entries(this.context.environment).filter(
      ([name, value]) =>
        this.preset.has(name) || !(this.applied.has(name) || this.startResults.has(`${name}=${value}`)),
    );
  }

  private rememberStartResults(input: Environment, output: Exports): void {
    for (const [name, result] of Object.entries(output))
      if (isScalar(result) && String(result) !== input[name]) this.startResults.add(`${name}=${result}`);
  }

  /** Reading a result renews it. One that is not read is forgotten after some validations. */
  converted(variable: string, text: string): unknown {
    const key = `${variable}=${text}`;
    const result = this.conversions.find((results) => results.has(key))?.get(key);
    if (result !== undefined) this.conversions[0]?.set(key, result);
    return result;
  }

  /** Sets the variables. @throws as {@link validate} does (rejects). */
  async apply(documents: Documents): Promise<void> {
    const variables = this.render(documents);
    await this.schemaWith(variables);
    setMarked(this.context.environment, variables, this.context.root);
    Object.assign(this.context.environment, this.secretMark(documents, variables));
    this.applied = variables;
    this.views = this.viewsOf(documents);
    for (const [name, view] of this.views) {
      this.overriddenPaths(name, view);
      this.warnOfIgnored(name, view);
    }
  }

  /** True when a change of the path would change a variable. */
  covers(name: string, path: string): boolean {
    const { namespaces } = this.plan;
    const earlier = namespaces.slice(0, namespaces.indexOf(name));
    return (
      this.naming.permits(this.naming.nameOf(path)) &&
      !earlier.some((other) => this.views.get(other)?.values.has(path))
    );
  }

  /**
   * The paths whose variables were set before the preload, or have been replaced since. It warns of each once,
   * and of a preset variable only when a release changes its key.
   */
  overriddenPaths(name: string, view: DocumentView): readonly string[] {
    if (!this.plan.namespaces.includes(name)) return [];
    const paths = [...view.values.keys()].filter(
      (path) => this.covers(name, path) && this.isOverridden(this.naming.nameOf(path)),
    );
    const startup = this.views.get(name) ?? view;
    for (const path of paths) {
      const variable = this.naming.nameOf(path);
      if (!this.preset.has(variable) || differs(path, startup, view)) this.warnOf(variable);
    }
    this.warnOfLeftovers(name, view);
    return paths.map(plainPath);
  }

  /** A user who edits such a line expects an effect. */
  private warnOfLeftovers(name: string, { values }: DocumentView): void {
    const lost = [...values].flatMap(([path, value]) => {
      const variable = this.naming.nameOf(path);
      const line = this.context.fileValues[variable];
      const isLost =
        line !== undefined && value !== null && line !== variableText(value) && this.covers(name, path);
      return isLost && !this.isOverridden(variable) && !this.namedLines.has(variable) ? variable : [];
    });
    for (const variable of lost) this.namedLines.add(variable);
    if (lost.length > 0)
      this.context.warn(
        `the release takes precedence over ${lost.join(', ')} in .env; remove each line, or set the variable in the environment to override the release`,
      );
  }

  private warnOfIgnored(name: string, { values }: DocumentView): void {
    const { nameOf, permits } = this.naming;
    const ignored = [...values.keys()].filter((path) => !permits(nameOf(path))).map(plainPath);
    if (ignored.length === 0) return;
    const more = ignored.length > namedMax ? ` and ${ignored.length - namedMax} more` : '';
    this.context.warn(
      `no variable is set for ${ignored.slice(0, namedMax).join(', ')}${more} in ${name}; to permit a name, list it in .env.example or CONCLAVE_URL`,
    );
  }

  isOverridden(variable: string): boolean {
    const applied = this.applied.get(variable);
    return applied === undefined ? this.preset.has(variable) : this.context.environment[variable] !== applied;
  }

  private warnOf(variable: string): void {
    if (this.warned.has(variable)) return;
    this.warned.add(variable);
    this.context.warn(
      this.preset.has(variable)
        ? `${variable} is already set, so its released value is ignored; unset it to use the release`
        : `the application has replaced the released value of ${variable}; check for a .env file that is loaded with override`,
    );
  }

  /** The variables that the next start would set. */
  private render(documents: Documents): ReadonlyMap<string, string> {
    const tree = mergeNamespaces([...this.viewsOf(documents).values()].map((view) => view.tree));
    const released = renderVariables(tree, this.plan.variables);
    const required = this.plan.required.filter((name) => !Object.hasOwn(this.fromFiles, name));
    return variablesToSet({ ...this.plan, required }, released, (name) => this.preset.has(name));
  }

  private secretMark(documents: Documents, variables: ReadonlyMap<string, string>): Environment {
    const secrets = [...this.viewsOf(documents).values()].flatMap(({ origins, values }) =>
      [...origins].flatMap(([path, { secret }]) => (secret === true ? stringsIn(values.get(path)) : [])),
    );
    return secretVariablesMark(this.context.environment, variables, secrets);
  }

  private viewsOf(documents: Documents): ReadonlyMap<string, DocumentView> {
    const { plan } = this;
    return new Map(
      plan.namespaces.map((name) => {
        const view = documents.get(shownName(plan, name));
        if (view === undefined)
          throw new InvalidArgumentError(`the variables also need ${name}, which is unavailable`);
        if (!view.exists)
          throw new InvalidArgumentError(
            `nothing is released for ${name} in '${plan.env}'; release it, or correct CONCLAVE_URL`,
          );
        if (view.format === 'text')
          throw new InvalidArgumentError(
            `${name} is plain text, which has no variables; remove it from CONCLAVE_URL`,
          );
        return [name, view];
      }),
    );
  }

  /** The schema's module may read variables while it loads, so it loads with the first release in place. */
  private async schemaWith(variables: ReadonlyMap<string, string>): Promise<SchemaCheck | undefined> {
    const { environment, loadSchema } = this.context;
    if (loadSchema === undefined || this.schema !== undefined) return this.schema;
    Object.assign(environment, Object.fromEntries(variables));
    const released = { permits: this.naming.permits, isApplied: () => this.views.size > 0 };
    this.schema = loadSchema(released).finally(() => {
      for (const name of variables.keys()) Reflect.deleteProperty(environment, name);
      Object.assign(environment, this.fromFiles);
    });
    return this.schema;
  }

  /** Rejects when the schema cannot be used, which no release could correct. */
  async checkSchema(): Promise<void> {
    await this.schema;
  }
}
