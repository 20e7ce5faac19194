import {
  type ConfigTree,
  type ConfigValue,
  flatten,
  mergeNamespaces,
  plainPath,
  sameValue,
  valueAt,
} from '@conclave/config-model';
import { firstValueFrom, type Observable, Subject, Subscription } from 'rxjs';
import { type ConclaveClient } from '../../client.js';
import { type ConfigClassDefinition } from '../../config/model/config-class.js';
import { namespaceName } from '../../config/model/config-options.js';
import { internalsOf, peekSnapshots } from '../../config/config-internals.js';
import { lookUp, type Released } from '../../config/values/lookup.js';
import { type ConclaveModuleOptions } from '../module/options.js';
import { LiveLayer, readDocuments } from './live-layer.js';
import { LiveVariables } from './live-variables.js';
import { reorderedPaths } from '../../config/values/reordered-paths.js';

/**
 * A change of a value in the store. `path` is the path that ConfigService is asked for. The value is
 * undefined when the store has none any more.
 */
export interface ValueChange {
  readonly path: string;
  readonly oldValue: ConfigValue | undefined;
  readonly newValue: ConfigValue | undefined;
}

export interface FoundValue extends Released {
  /** True when the path has its value from a variable of this process. */
  readonly isLocal: boolean;
}

type Values = ReadonlyMap<string, ConfigValue>;

/** An application can build paths from the input of its requests. */
const foundMax = 10_000;

/**
 * The values of the store for ConfigService. They come from several namespaces, in the order in which these
 * were named, and then from those of `configCenterLoader`. The first namespace that has a path takes precedence;
 * objects are merged member by member.
 *
 * Invariant: all values of a release are in place before any of its changes is emitted, and each path is
 * emitted once.
 */
export class LiveValues {
  private readonly followed: LiveLayer[] = [];
  private readonly loaded: LiveLayer[] = [];
  /** The order of the followed layers. Others, as of a lazy module, come after these. */
  private readonly ranked: { readonly client: ConclaveClient; readonly namespace: string }[] = [];
  /** The followed layers, then the loaded ones that no followed layer replaces. */
  private layers: readonly LiveLayer[] = [];
  private readonly arrivals = new Map<ConclaveClient, Promise<unknown>>();
  private readonly changes = new Subject<ValueChange>();
  private readonly updates = new Subject<void>();
  private readonly subscriptions = new Subscription();
  /** The tree of each layer at the last update; undefined before its first document. */
  private trees = new Map<LiveLayer, ConfigTree | undefined>();
  /** The results of {@link releasedAt} for the documents in `foundIn`. An update clears both, so they keep no earlier secret. */
  private readonly found = new Map<string, FoundValue>();
  private foundIn: readonly unknown[] = [];
  /** Hot. Emits changes, but not the first values. */
  readonly changes$: Observable<ValueChange> = this.changes.asObservable();
  /** Hot. Emits once whenever values may differ, also for the first ones. */
  readonly updates$: Observable<void> = this.updates.asObservable();

  /** @param hasService ConfigService can read any key, so no key of these namespaces counts as unknown. */
  constructor(
    private readonly hasService: boolean,
    readonly variables: LiveVariables = new LiveVariables(),
  ) {}

  get(path: string): ConfigValue | undefined {
    return this.releasedAt(path).value;
  }

  /** Applications read on every request, so each path is looked up once in each set of documents. */
  releasedAt(path: string): FoundValue {
    const { layers, found } = this;
    if (layers.some((layer, at) => layer.values() !== this.foundIn[at])) {
      found.clear();
      this.foundIn = layers.map((layer) => layer.values());
    }
    const known = found.get(path);
    if (known !== undefined) return known;
    const isLocal = layers.find((layer) => layer.get(path) !== undefined)?.isLocal(path) === true;
    const value = { ...releasedIn(layers, path), isLocal };
    if (found.size >= foundMax) found.clear();
    found.set(path, value);
    return value;
  }

  /** Config classes fall back to loaded namespaces, but not to their own: a removed key must not return. */
  loadedFallback(path: string): Released {
    return releasedIn(
      this.loaded.filter((layer) => !layer.hasClasses),
      path,
    );
  }

  /** A later loader takes precedence, as in the `load` option of ConfigModule. */
  addLoaded(layers: readonly LiveLayer[]): void {
    this.loaded.unshift(...layers);
    this.rearrange();
  }

  /** The loaded namespaces that this client can follow. */
  loadedFor(client: ConclaveClient): readonly string[] {
    return this.loaded
      .filter((layer) => layer.matches(client, layer.namespace))
      .map((layer) => layer.namespace);
  }

  /** Factories may have read the loaded values already, so they are the client's startup values. */
  shareLoaded(client: ConclaveClient): void {
    const { identity } = client.config;
    for (const layer of this.loaded) {
      const { namespace, view } = layer;
      if (identity !== undefined && view !== undefined && layer.matches(client, namespace))
        internalsOf(client.config)?.startup.seed(namespaceName(identity, namespace), view);
    }
  }

  /** Sets the precedence of namespaces, because their first documents arrive in any order. */
  rank(client: ConclaveClient, namespaces: readonly string[]): void {
    this.ranked.push(...namespaces.map((namespace) => ({ client, namespace })));
  }

  /** Starts to read a namespace without showing it. @throws InvalidArgumentError for a malformed name. */
  request(client: ConclaveClient, namespace: string): void {
    this.subscriptions.add(readDocuments(client, namespace, () => this.update()));
  }

  /** Shows namespaces that {@link request} or a config class reads. Classes of other namespaces have no effect. */
  follow(
    client: ConclaveClient,
    options: ConclaveModuleOptions,
    namespaces: readonly string[],
    definitions: readonly ConfigClassDefinition<object>[],
  ): void {
    for (const namespace of namespaces) {
      if (this.layerOf(client, namespace) !== undefined) continue;
      if (this.hasService) this.request(client, namespace);
      const loaded = this.loaded.find((layer) => layer.matches(client, namespace))?.view;
      this.followed.push(new LiveLayer(client, namespace, options, loaded));
    }
    for (const definition of definitions)
      if (definition.namespace !== undefined)
        this.layerOf(client, definition.namespace)?.addClass(definition);
    this.rearrange();
  }

  /** Resolves when the client's namespaces have their first documents, or the start's time limit is over. */
  async arrived(client: ConclaveClient): Promise<void> {
    if (!this.arrivals.has(client)) {
      const snapshots$ = peekSnapshots(client.config);
      // This subscription keeps the process running, as a server would.
      this.subscriptions.add(snapshots$.subscribe());
      this.arrivals.set(client, firstValueFrom(snapshots$, { defaultValue: undefined }));
    }
    await this.arrivals.get(client);
  }

  /** True when ConfigService reads a followed namespace that has no document. */
  lacks(client: ConclaveClient, namespace: string): boolean {
    return this.hasService && this.layerOf(client, namespace)?.view === undefined;
  }

  close(): void {
    this.subscriptions.unsubscribe();
    this.changes.complete();
    this.updates.complete();
  }

  private layerOf(client: ConclaveClient, namespace: string): LiveLayer | undefined {
    return this.followed.find((layer) => layer.client === client && layer.matches(client, namespace));
  }

  private rearrange(): void {
    const isReplaced = ({ client, namespace }: LiveLayer): boolean =>
      this.followed.some((layer) => layer.matches(client, namespace));
    const ranked = this.ranked.flatMap(({ client, namespace }) => this.layerOf(client, namespace) ?? []);
    this.layers = [
      ...new Set([...ranked, ...this.followed]),
      ...this.loaded.filter((layer) => !isReplaced(layer)),
    ];
    // Another order of the layers is no release, so it emits no changes.
    this.trees.clear();
    this.update();
  }

  private update(): void {
    this.found.clear();
    this.foundIn = [];
    if (!this.hasService) return;
    const known = this.trees;
    this.trees = new Map(this.layers.map((layer) => [layer, layer.view && layer.tree]));
    const changed = this.layers.filter((layer) => known.get(layer) !== this.trees.get(layer));
    if (changed.length === 0) return;
    // Comparing large documents is expensive, and few applications subscribe to `changes$`.
    if (this.changes.observed && changed.some((layer) => known.get(layer) !== undefined))
      this.emitChanges(mergedTrees(known), mergedTrees(this.trees));
    this.updates.next();
  }

  private emitChanges(earlier: ConfigTree, tree: ConfigTree): void {
    const [before, after] = [valuesOf(earlier), valuesOf(tree)];
    for (const path of new Set([...before.keys(), ...after.keys()])) {
      const [oldValue, newValue] = [before.get(path), after.get(path)];
      if (!sameValue(oldValue ?? null, newValue ?? null)) this.changes.next({ path, oldValue, newValue });
    }
    for (const path of reorderedPaths(earlier, tree)) {
      const escaped = path.replaceAll('\\', '\\\\');
      this.changes.next({ path, oldValue: valueAt(earlier, escaped), newValue: valueAt(tree, escaped) });
    }
  }
}

function mergedTrees(trees: ReadonlyMap<LiveLayer, ConfigTree | undefined>): ConfigTree {
  return mergeNamespaces([...trees.values()].map((tree) => tree ?? {}));
}

function valuesOf(tree: ConfigTree): Values {
  return new Map([...flatten(tree)].map(([path, value]) => [plainPath(path), value]));
}

function releasedIn(layers: readonly LiveLayer[], path: string): Released {
  return lookUp(
    path,
    layers.map((layer) => (at) => layer.get(at)),
  );
}
