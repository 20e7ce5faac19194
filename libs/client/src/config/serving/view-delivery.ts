import { plainPath, restartTest } from '@conclave/config-model';
import { type Observable, Subject } from 'rxjs';
import { type OnConfigWarning } from '../../base/config-warning.js';
import { type Telemetry } from '../../base/telemetry.js';
import { cacheWarning } from './cache-warning.js';
import { type ClassRefs } from './class-refs.js';
import { type ConfigSettings } from '../model/config-options.js';
import { type ViewChange } from '../admitting/release-admission.js';
import { type DocumentView } from '../model/document-view.js';
import { isTouched } from './environment-layer.js';
import { listItemAt } from '../values/list-items.js';
import { type KnownSecrets } from '../model/known-secrets.js';
import { type Outcomes } from './outcomes.js';
import { tracedApplying } from './observed-config.js';
import { type StartupValues, type WithheldPath } from './startup-values.js';
import { type ConfigReader } from '../admitting/config-reader.js';
import { changedPaths } from './view-changes.js';

export interface DeliveryDependencies {
  readonly settings: ConfigSettings | undefined;
  readonly secrets: KnownSecrets;
  readonly startup: StartupValues;
  readonly classes: ClassRefs;
  readonly outcomes: Outcomes;
  /** Undefined before the first request. */
  readonly reader: () => ConfigReader | undefined;
  readonly warn: OnConfigWarning;
  readonly telemetry?: Telemetry | undefined;
}

/**
 * Passes admitted views on to the application.
 *
 * Invariant: all config classes have the values of a release before any subscriber is notified of it.
 */
export class ViewDelivery {
  private readonly changes = new Subject<ViewChange>();
  /** Hot. Emits after the config classes have their values, even if one of them rejects a view. */
  readonly changes$: Observable<ViewChange> = this.changes.asObservable();
  /** The paths of the last restart warning, by `app/namespace`. */
  private readonly warnedPaths = new Map<string, string>();
  private readonly warnedReads = new Map<string, string>();
  private hasToldOfCache = false;

  constructor(private readonly context: DeliveryDependencies) {}

  deliver(change: ViewChange): void {
    const { secrets, startup, classes, outcomes, telemetry } = this.context;
    const { views, accepted, values, isReturn, cause } = change;
    const newest = new Map(views);
    for (const [name, view] of accepted) newest.set(name, view);
    secrets.remember(new Set([...views.values(), ...accepted.values()]), 'applied');
    this.tellOfCache(change);
    for (const name of isReturn ? accepted.keys() : []) {
      startup.withdraw(name);
      outcomes.of(name).accepted = undefined;
    }
    for (const [name, view] of accepted) startup.received(name, view);
    tracedApplying(telemetry, change, () => {
      const announcements = new Map<string, (() => void)[]>();
      for (const name of newest.keys()) announcements.set(name, classes.adopt(name, values, cause));
      for (const [name, view] of newest) {
        const effect = announcements.get(name)!.length > 0 ? 'changed' : 'none';
        outcomes.received(name, view, accepted.has(name) ? effect : 'rejected');
      }
      for (const ofNamespace of announcements.values()) for (const announce of ofNamespace) announce();
      this.changes.next(change);
    });
    for (const name of newest.keys()) {
      this.warnOfRestart(name);
      this.warnOfStartupReads(name);
    }
  }

  /** The paths whose values come from environment variables. */
  variablePaths(name: string, view: DocumentView): readonly string[] {
    const preset = this.context.settings?.preloaded?.overriddenPaths(name, view) ?? [];
    return [...preset, ...this.context.classes.of(name).flatMap((ref) => ref.environmentPaths(view))];
  }

  /** Like {@link variablePaths}, without the items of lists, because a list is one value and its other items stay in use. */
  replacedPaths(name: string, view: DocumentView): readonly string[] {
    return this.variablePaths(name, view).filter((path) => listItemAt(view.values, path) === undefined);
  }

  /** A restart would not change a value that a variable overrides. */
  withheld(name: string, view: DocumentView): readonly WithheldPath[] {
    return withoutOverridden(
      this.context.startup.withheld(name, view),
      ({ path }) => path,
      () => this.replacedPaths(name, view),
    );
  }

  /** The restart-only paths that differ between two views, except those that a variable overrides. */
  restartPaths(name: string, before: () => DocumentView | undefined, view: DocumentView): readonly string[] {
    return withoutOverridden(this.context.startup.changedPaths(name, before, view), String, () =>
      this.replacedPaths(name, view),
    );
  }

  /** The live variables that differ between two views, and for which a reader from the startup has another value. */
  startupPaths(name: string, before: () => DocumentView | undefined, view: DocumentView): readonly string[] {
    const reads = this.context.startup.reads(name, view).filter(({ outdatedIn }) => outdatedIn.length > 0);
    const changed = reads.length === 0 ? [] : changedPaths(before(), view).map(plainPath);
    return reads.map(({ path }) => path).filter((path) => changed.includes(path));
  }

  warnOfStartupReads(name: string): void {
    const view = this.context.reader()?.requested(name)?.accepted;
    if (view === undefined) return;
    const reads = this.context.startup
      .reads(name, view)
      .flatMap(({ path, outdatedIn }) =>
        outdatedIn.length === 0 ? [] : `'${path}' (read by ${outdatedIn.join(', ')})`,
      )
      .join(', ');
    if (reads === (this.warnedReads.get(name) ?? '')) return;
    this.warnedReads.set(name, reads);
    const { namespace } = view;
    const message = `the configuration '${namespace}' has changed ${reads} since startup; code that kept the earlier value uses it until a restart; read it by its own name on each use, follow it with @OnConfigChange, or remove it from liveVariables`;
    if (reads !== '') this.context.warn({ code: 'changed-since-startup', namespace, message });
  }

  close(): void {
    this.changes.complete();
  }

  /**
   * Warns once when the configuration comes from the cache. Later views never do, once the store has
   * answered.
   */
  private tellOfCache({ views }: ViewChange): void {
    const reader = this.context.reader();
    const cached = [...views.values()].find(({ freshness }) => freshness.kind === 'cached');
    if (this.hasToldOfCache || reader === undefined || cached === undefined) return;
    this.hasToldOfCache = true;
    this.context.warn({ code: 'started-from-cache', message: cacheWarning(reader, cached) });
  }

  private warnOfRestart(name: string): void {
    const view = this.context.reader()?.requested(name)?.accepted;
    if (view === undefined) return;
    const paths = this.withheld(name, view)
      .filter(({ path }) => !this.isRestartedFor(name, path))
      .map(({ path }) => `'${path}'`)
      .join(', ');
    if (paths === (this.warnedPaths.get(name) ?? '')) return;
    this.warnedPaths.set(name, paths);
    const { namespace } = view;
    const message = `the configuration '${namespace}' has changed ${paths}; this process keeps the startup values until you restart it`;
    if (paths !== '') this.context.warn({ code: 'restart-needed', namespace, message });
  }

  /** True if `conclave run` restarts this process when the path changes. */
  private isRestartedFor(name: string, path: string): boolean {
    const { wrapper, wiring } = this.context.settings ?? {};
    if (wrapper?.restartsFor === undefined || !wrapper.namespaces.includes(name)) return false;
    return restartTest(wrapper.restartsFor)(path) && wiring?.liveSource?.isLive(path) !== true;
  }
}

function withoutOverridden<T>(
  items: readonly T[],
  pathOf: (item: T) => string,
  overridden: () => readonly string[],
): readonly T[] {
  const paths = items.length === 0 ? [] : overridden();
  return items.filter((item) => !isTouched(paths, pathOf(item)));
}
