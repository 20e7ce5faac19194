import { convertScalar } from '@conclave/config-model';
import { type ConclaveClient } from '../../client.js';
import { type ConfigOptions, shownName } from '../../config/model/config-options.js';
import { type ConfigValidator } from '../../config/model/config-validator.js';
import { internalsOf } from '../../config/config-internals.js';
import { type ConfigClassRef, definitionOf } from '../../config/model/config-class.js';
import { currentPreloaded } from '../../config/model/preloaded.js';
import { liveSourceOf } from '../../live-variables.js';
import { isReleased } from '../../process/marks.js';
import { type OwnVariables } from './own-variables.js';
import { ReleasedVariables } from './released-variables.js';
import { type Fallback } from './removed-variables.js';
import { type ConfigServiceLike, ownReader, type ReadOwn } from './service-hooks.js';
import { VariableReaders } from './variable-readers.js';

/** The variables that ConfigService reads from the current release, converted as the application's schema does. */
export class LiveVariables {
  readonly readers: VariableReaders = new VariableReaders(this);
  /** Reads a value as the application has validated it at startup. */
  own: ReadOwn = () => undefined;
  /** Undefined until ConclaveModule has found the ConfigService. */
  ownVariables: OwnVariables | undefined;
  private readonly followed = new Map<string, ReleasedVariables>();
  private readonly byClient = new Map<ConclaveClient, ReleasedVariables>();
  private readonly fallbacks = new Map<string, Fallback | undefined>();
  /** The variables that the schema is known to convert. Their type can depend on the value, as for a number or null. */
  private readonly typedBySchema = new Set<string>();

  /** @param service the one that ConfigModule provides. */
  useService(service: ConfigServiceLike): void {
    this.own = ownReader(service);
  }

  /** The client then rejects a release with a value that cannot have its variable's type. */
  follow(client: ConclaveClient, { liveVariables = [] }: Pick<ConfigOptions, 'liveVariables'>): void {
    const { identity } = client.config;
    if (identity === undefined) return;
    // A `clientFactory` does not have to pass the option on.
    const source = internalsOf(client.config)?.liveSource ?? liveSourceOf({ ...identity, liveVariables });
    if (source === undefined) return;
    const { names } = source;
    const released = new ReleasedVariables(client, source);
    this.byClient.set(client, released);
    for (const name of names) this.followed.set(name, released);
    const validate: ConfigValidator = async (documents, context) => {
      // The preload would otherwise forget the conversions of the current values after many candidates.
      for (const name of names) this.get(name);
      const textOf = (name: string): string | undefined =>
        released.find(name, (namespace) => documents.get(shownName(identity, namespace)))?.text;
      const violations = (): readonly string[] =>
        names.flatMap((name) => this.violationsOf(name, textOf(name)));
      const isRemoved = (name: string): boolean =>
        textOf(name) === undefined && isReleased(process.env, name);
      // Validators run side by side, so the schema may not have converted these values yet. It reports its own violations.
      const preloaded = currentPreloaded();
      if (preloaded?.hasSchema === true && (violations().length > 0 || names.some(isRemoved)))
        await preloaded.validate(documents, context);
      return violations();
    };
    client.config.addValidator(validate, { countsAsCheck: false });
    internalsOf(client.config)?.startup.useLiveVariables({
      canRemove: (path) => this.fallbackOf(source.variableOf(path)) !== undefined,
      startupReads: (name, view) => released.startupReads(name, view, this.readers),
    });
  }

  /** The namespaces that the live variables of a client come from, as `app/namespace`. */
  namespacesOf(client: ConclaveClient): readonly string[] {
    return this.byClient.get(client)?.source.namespaces ?? [];
  }

  has(name: string): boolean {
    return this.followed.has(name);
  }

  /** True for a live variable whose namespaces have arrived. */
  isCurrent(name: string): boolean {
    return this.followed.get(name)?.hasArrived === true;
  }

  /** Undefined when the release has no value for it. */
  text(name: string): string | undefined {
    return this.followed.get(name)?.find(name)?.text;
  }

  /** Undefined when the release has no value for it. */
  get(name: string): unknown {
    const text = this.text(name);
    return text === undefined ? undefined : this.typed(name, text);
  }

  /** What replaces the application's own value of a live variable that the preload has set. */
  withoutRelease(name: string): ReturnType<Fallback> {
    return this.fallbackOf(name)?.();
  }

  /** The live variables from which these properties of a config class come. Default: all properties. */
  ofClass(
    client: ConclaveClient,
    configClass: ConfigClassRef<object>,
    keys?: readonly string[],
  ): readonly string[] {
    return this.byClient.get(client)?.ofClass(definitionOf(configClass), keys) ?? [];
  }

  private fallbackOf(name: string): Fallback | undefined {
    if (this.has(name) && !this.fallbacks.has(name))
      this.fallbacks.set(
        name,
        isReleased(process.env, name) ? this.ownVariables?.fallbackOf(name) : undefined,
      );
    return this.fallbacks.get(name);
  }

  /** Undefined when the string cannot have the variable's type. */
  typed(name: string, text: string): unknown {
    const own = this.own(name);
    const converted = currentPreloaded()?.converted(name, text);
    if (converted !== undefined && converted !== text && this.ownVariables?.isValidated(name) === true)
      this.typedBySchema.add(name);
    if (own !== undefined && text === process.env[name]) return own;
    const fits = own === undefined || typeof own === typeof converted || this.typedBySchema.has(name);
    if (converted !== undefined && fits) return converted;
    const type = typeof own;
    if (type === 'boolean' || type === 'number') return convertScalar(text, type);
    return own === undefined || own === null || typeof own === 'string' ? text : undefined;
  }

  private violationsOf(name: string, text: string | undefined): readonly string[] {
    if (text === undefined || this.typed(name, text) !== undefined) return [];
    const type = typeof this.own(name);
    return [
      type === 'object'
        ? `${name}: only your schema can convert this live variable; set CONCLAVE_SCHEMA, or remove it from liveVariables`
        : `${name}: must be a ${type}`,
    ];
  }
}
