import { type ConfigTree, type ConfigValue, valueAt } from '@conclave/config-model';
import { merge, type Subscription } from 'rxjs';
import { type ConclaveClient } from '../../client.js';
import { internalsOf } from '../../config/config-internals.js';
import { type ConfigClassDefinition } from '../../config/model/config-class.js';
import { namespaceName } from '../../config/model/config-options.js';
import { type DocumentView } from '../../config/model/document-view.js';
import { environmentPaths } from '../../config/serving/class-values.js';
import { type DocumentValues, withEnvironment } from '../../config/serving/environment-layer.js';
import { type ConclaveModuleOptions } from '../module/options.js';

const noValues: ConfigTree = {};

/**
 * The document of one namespace, for ConfigService. It asks the client on every read, so it never lags behind the
 * config classes, and it keeps no document that they have rejected.
 */
export class LiveLayer {
  private readonly definitions = new Set<ConfigClassDefinition<object>>();
  private readonly peek: (namespace: string) => DocumentView | undefined;
  private seen: DocumentView | undefined;
  private shown: DocumentValues | undefined;

  /** @param loaded the document of `configCenterLoader`, which counts until the client has one. */
  constructor(
    readonly client: ConclaveClient,
    readonly namespace: string,
    private readonly options: Pick<ConclaveModuleOptions, 'environment' | 'moduleValues'>,
    private readonly loaded?: DocumentView,
  ) {
    this.peek = internalsOf(client.config)?.peek ?? ((name) => client.config.current(name));
  }

  get view(): DocumentView | undefined {
    return this.peek(this.namespace) ?? this.loaded;
  }

  get hasClasses(): boolean {
    return this.definitions.size > 0;
  }

  /** Empty until a document has arrived. The same object until the values can differ. */
  get tree(): ConfigTree {
    return this.values()?.tree ?? noValues;
  }

  /** Returns a value, or a part of the document. */
  get(path: string): ConfigValue | undefined {
    const shown = this.values();
    if (shown === undefined) return undefined;
    return shown.values.get(path) ?? (isPath(path) ? valueAt(shown.tree, path) : undefined) ?? undefined;
  }

  /** True when a variable of this process has replaced the released value. */
  isLocal(path: string): boolean {
    return this.view?.origins.get(path)?.source === 'environment';
  }

  /** True when the client means this layer's document by that name. */
  matches(client: ConclaveClient, namespace: string): boolean {
    const [own, other] = [this.client.config.identity, client.config.identity];
    if (own === undefined || own.app !== other?.app || own.env !== other.env) return false;
    return namespaceName(own, namespace) === namespaceName(own, this.namespace);
  }

  /** The environment variables of a config class take precedence over the document. */
  addClass(definition: ConfigClassDefinition<object>): void {
    this.definitions.add(definition);
    this.seen = undefined;
  }

  /** Undefined without a document that has keys. The same object until the values can differ. */
  values(): DocumentValues | undefined {
    const { view } = this;
    if (view === undefined || view.format === 'text') return undefined;
    if (view !== this.seen) this.shown = this.withVariables(view);
    this.seen = view;
    return this.shown;
  }

  /** A variable that its class ignores, because it is empty, does not override the document here either. */
  private withVariables(view: DocumentView): DocumentValues {
    const { environment = process.env, moduleValues: moduleValue = () => undefined } = this.options;
    const used = [...this.definitions].map((definition) => {
      const paths = environmentPaths(definition, view, { environment, moduleValue });
      const overridden = Object.entries(definition.properties ?? {}).filter(([name, { path = name }]) =>
        paths.includes(path),
      );
      return { properties: Object.fromEntries(overridden) };
    });
    return withEnvironment(view, used, environment);
  }
}

/** Requests a namespace. @throws InvalidArgumentError for a malformed name. */
export function readDocuments(client: ConclaveClient, namespace: string, next?: () => void): Subscription {
  let rejection: unknown;
  // The accepted document also changes without a new one, as when the classes return to the cache.
  const reading = merge(client.config.document$(namespace), client.config.current$(namespace)).subscribe({
    next,
    error: (error) => (rejection = error),
  });
  if (rejection !== undefined) throw rejection;
  return reading;
}

/**
 * True for a valid path, in which a backslash may only stand before a dot or another backslash. Applications
 * may ask ConfigService for any text.
 */
function isPath(text: string): boolean {
  return !/\\(?![.\\])/.test(text.replaceAll('\\\\', ''));
}
