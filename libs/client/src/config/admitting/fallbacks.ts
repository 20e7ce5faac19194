import { type ConfigSettings } from '../model/config-options.js';
import { type DocumentView } from '../model/document-view.js';
import { changedSince, type DocumentLayers, viewOf } from '../receiving/effective-document.js';
import { type LastRunCache } from '../receiving/last-run.js';
import { type LayerSources } from '../receiving/layer-sources.js';
import { type RequestedNamespace } from './admission-state.js';

/** Gives namespaces that fall back together their views from one place, so that they do not mix releases. */
export type FallbackSource = (namespace: RequestedNamespace) => DocumentView | undefined;

export interface FallbackContext {
  readonly settings: ConfigSettings;
  readonly layers: LayerSources;
  readonly lastRun: LastRunCache | undefined;
  readonly asked: () => readonly RequestedNamespace[];
  readonly isServing: () => boolean;
}

/**
 * The earlier releases that a start can use instead of a rejected one. They are only candidates: validators and config
 * classes must still accept them.
 */
export class Fallbacks {
  /** In the order of preference: the release of the process's variables, the cache, and the last run. */
  readonly sources: readonly FallbackSource[];
  private readonly sourceByView = new WeakMap<DocumentView, FallbackSource>();

  constructor(private readonly context: FallbackContext) {
    const { layers } = context;
    this.sources = [
      this.source((namespace) => layers.startupParts(namespace.name) ?? this.cached(namespace)),
      this.source((namespace) => this.cached(namespace)),
      this.source((namespace) => layers.lastRunParts(namespace.name) ?? this.cached(namespace)),
    ];
  }

  /** The view that another namespace gets if it falls back together with this one. */
  matching(view: DocumentView, other: RequestedNamespace): DocumentView | undefined {
    return this.sourceByView.get(view)?.(other);
  }

  private source(partsOf: (namespace: RequestedNamespace) => DocumentLayers | undefined): FallbackSource {
    const { layers, isServing } = this.context;
    const source: FallbackSource = (namespace) => {
      const parts = partsOf(namespace);
      const view = parts && (isServing() || layers.fitsVariables(parts)) ? viewOf(parts) : undefined;
      if (view !== undefined) this.sourceByView.set(view, source);
      return view;
    };
    return source;
  }

  private cached({ name, watch, received }: RequestedNamespace): DocumentLayers | undefined {
    const { layers, lastRun } = this.context;
    if (this.mayHaveCachedRejection()) lastRun?.useLastRun();
    const isUnavailable = received?.parts.unavailableReason !== undefined;
    return layers.cachedParts(name) ?? (isUnavailable ? layers.defaultParts(watch) : undefined);
  }

  /** The preload and `conclave run` cache a release before the application has seen it. */
  private mayHaveCachedRejection(): boolean {
    const { settings, layers, asked } = this.context;
    const isCached = ({ name, received }: RequestedNamespace): boolean =>
      changedSince(viewOf(layers.cachedParts(name)), received?.parts).length === 0;
    return (
      settings.wiring.command?.hasRun !== undefined ||
      (settings.wiring.role === 'preload' && asked().every(isCached))
    );
  }
}
