import {
  type ConfigTree,
  type ConfigValue,
  flatten,
  merge,
  mergeTrees,
  plainPath,
  sameValue,
} from '@conclave/config-model';
import { firstValueFrom, type Observable, Subject, Subscription } from 'rxjs';
import { type ConclaveClient } from '../../client.js';
import { type ConfigClassDefinition } from '../../config/config-class.js';
import { type DocumentView } from '../../config/document-view.js';
import { type ConclaveModuleOptions } from '../module/options.js';
import { LiveLayer } from './live-layer.js';

/**
 * A change of a value in the store. `path` is the path that ConfigService is asked for. The value is
 * undefined when the store has none any more.
 */
export interface ValueChange {
  readonly path: string;
  readonly oldValue: ConfigValue | undefined;
  readonly newValue: ConfigValue | undefined;
}

type Values = ReadonlyMap<string, ConfigValue>;

/** One connection with its namespaces. */
interface Source {
  readonly layers: LiveLayer[];
  readonly arrived: Promise<unknown>;
  newest: ReadonlyMap<string, DocumentView>;
}

/**
 * The values of the store for ConfigService. They come from several namespaces, in the order in which these
 * were named. The first namespace that has a path takes precedence; objects are merged member by member.
 *
 * Invariant: all values of a release are in place before any of its changes is emitted, and each path is
 * emitted once.
 */
export class LiveValues {
  private readonly sources = new Map<ConclaveClient, Source>();
  private readonly layers: LiveLayer[] = [];
  private readonly told = new Subject<ValueChange>();
  private hasService = false;
  private readonly subscriptions = new Subscription();
  private flat: Values = new Map();
  /** Hot. Emits changes, but not the first values. */
  readonly changes$: Observable<ValueChange> = this.told.asObservable();

  get(path: string): ConfigValue | undefined {
    return this.layers.reduceRight<ConfigValue | undefined>(
      (below, layer) => merge(below, layer.get(path)),
      undefined,
    );
  }

  /**
   * Starts to follow a namespace. Resolves when its first document, or the fallback of the start, is there.
   *
   * @throws InvalidArgumentError (rejects) for a malformed name.
   */
  async follow(
    client: ConclaveClient,
    options: ConclaveModuleOptions,
    namespace: string,
    definition?: ConfigClassDefinition<object>,
  ): Promise<void> {
    // A class has already started the reading, and declared its keys.
    if (definition === undefined || this.hasService) this.readAll(client, namespace);
    const source = this.sources.get(client) ?? this.addSource(client);
    let layer = source.layers.find((one) => one.namespace === namespace);
    if (layer === undefined) {
      const { environment = process.env, moduleValues = () => undefined } = options;
      layer = new LiveLayer(namespace, { environment, moduleValue: moduleValues });
      source.layers.push(layer);
      this.layers.push(layer);
    }
    if (definition !== undefined) layer.definitions.add(definition);
    layer.judgeAgain(source.newest.get(namespace));
    this.flat = this.flattened();
    await source.arrived;
  }

  close(): void {
    this.subscriptions.unsubscribe();
    this.told.complete();
  }

  /** ConfigService can read any key, so from now on no key of these namespaces counts as unknown. */
  attachService(): void {
    this.hasService = true;
    for (const [client, { layers }] of this.sources)
      for (const { namespace } of layers) this.readAll(client, namespace);
  }

  private readAll(client: ConclaveClient, namespace: string): void {
    let refusal: unknown;
    // The subscription starts the reading. A malformed name fails at once.
    const asking = client.config.document$(namespace).subscribe({ error: (error) => (refusal = error) });
    if (refusal !== undefined) throw refusal;
    this.subscriptions.add(asking);
  }

  private addSource(client: ConclaveClient): Source {
    const snapshots$ = client.config.snapshot$();
    const source: Source = {
      layers: [],
      newest: new Map(),
      arrived: firstValueFrom(snapshots$, { defaultValue: undefined }),
    };
    this.sources.set(client, source);
    this.subscriptions.add(snapshots$.subscribe((views) => this.onSnapshot(source, views)));
    return source;
  }

  private onSnapshot(source: Source, views: ReadonlyMap<string, DocumentView>): void {
    source.newest = views;
    let isChanged = false;
    for (const layer of source.layers) {
      const view = views.get(layer.namespace);
      if (view === undefined) continue;
      const isFirst = !layer.isKnown;
      if (!layer.adopt(view)) continue;
      if (isFirst) this.flat = this.flattened();
      else isChanged = true;
    }
    if (isChanged) this.tell();
  }

  private tell(): void {
    const before = this.flat;
    this.flat = this.flattened();
    const paths = new Set([...before.keys(), ...this.flat.keys()]);
    for (const path of paths) {
      const oldValue = before.get(path);
      const newValue = this.flat.get(path);
      if (sameValue(oldValue ?? null, newValue ?? null)) continue;
      this.told.next({ path, oldValue, newValue });
    }
  }

  private flattened(): Values {
    const tree = this.layers.reduceRight<ConfigTree>((below, layer) => mergeTrees(below, layer.tree), {});
    return new Map([...flatten(tree)].map(([path, value]) => [plainPath(path), value]));
  }
}
