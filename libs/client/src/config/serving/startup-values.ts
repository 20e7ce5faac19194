import { mergeTrees, plainPath, sameValue, unflatten } from '@conclave/config-model';
import { identityOf } from '../admitting/wrapper-check.js';
import { type ConfigClassDefinition } from '../model/config-class.js';
import { type ConfigSettings } from '../model/config-options.js';
import { type DocumentView } from '../model/document-view.js';
import { deepFrozen, documentsOf, inputsOf } from '../receiving/effective-document.js';
import { isTouched } from './environment-layer.js';
import { supervisedIn } from '../model/supervised.js';
import { reorderedPaths } from '../values/reordered-paths.js';

interface Rule {
  readonly covers: (path: string, view: DocumentView) => boolean;
  /** True if the paths become variables, which have no order. */
  readonly isFlat?: true;
  /** Set if the rule covers variables: the name of a path's variable. */
  readonly variableOf?: (path: string) => string;
  /** Undefined until the application has received a document. */
  startup: DocumentView | undefined;
  /** The startup values, where they may differ from those of the first document. */
  startupWith?: ((first: DocumentView) => DocumentView | undefined) | undefined;
  /** True for a document that gives exactly the variables of this process. */
  readonly isSource?: (view: DocumentView) => boolean;
}

/** A restart-only path whose released value differs from the one in use. */
export interface WithheldPath {
  readonly path: string;
  /** The namespace that has the value, or had it at startup, as `app/namespace`. */
  readonly origin: string | undefined;
  /** True when the difference comes from a gray release. */
  readonly isGray: boolean;
}

/** A live variable that the application has read during startup, and may have kept. */
export interface StartupRead extends Pick<WithheldPath, 'path' | 'origin'> {
  /** The readers that got another value than the current one. */
  readonly outdatedIn: readonly string[];
}

/** What only the NestJS integration knows about live variables. */
export interface LiveVariableUse {
  /** True if the value that ConfigService would have in a new process without this path is known. */
  canRemove(path: string): boolean;
  startupReads(name: string, view: DocumentView): readonly StartupRead[];
}

type Settings = Pick<ConfigSettings, 'env' | 'environment' | 'restartOnly' | 'preloaded'> &
  Partial<Pick<ConfigSettings, 'wrapper' | 'wiring'>>;

/**
 * Keeps restart-only paths at their startup values. Namespaces are named `app/namespace`.
 *
 * Invariant: every reader gets its document from {@link effective}, so a process never uses two values of such a
 * path. Validation, the cache and the report use the release itself, which is what the next start gets.
 */
export class StartupValues {
  private readonly rules = new Map<string, Rule[]>();
  private readonly seeds = new Map<string, DocumentView>();
  /** The newest view without a gray release. */
  private readonly plain = new Map<string, DocumentView>();
  private effectiveViews = new WeakMap<DocumentView, DocumentView>();
  /** The views that have reached the application through this client. */
  private readonly delivered = new WeakSet<DocumentView>();
  private live: LiveVariableUse | undefined;

  /** @param startupView the document that the variables of this process came from, if that is known. */
  constructor(
    private readonly settings: Settings | undefined,
    private readonly startupView: (name: string) => DocumentView | undefined = () => undefined,
  ) {}

  /** Call it before the first document arrives. */
  useLiveVariables(live: LiveVariableUse): void {
    this.live = live;
  }

  reads(name: string, view: DocumentView): readonly StartupRead[] {
    return this.live?.startupReads(name, this.effective(name, view)) ?? [];
  }

  /** Names the document that the application has read before this client existed. Call it before any request. */
  seed(name: string, view: DocumentView): void {
    this.seeds.set(name, view);
  }

  /** Adds the restart-only paths of a class. The result removes them, for a class that fails to start. */
  addClass(name: string, definition: RestartDefinition): () => void {
    const covers = coverageOf(definition);
    if (covers === undefined) return () => undefined;
    const rule = { covers, startup: this.seeds.get(name) };
    this.setRules(name, [...this.rulesOf(name), rule]);
    return () =>
      this.setRules(
        name,
        this.rulesOf(name).filter((other) => other !== rule),
      );
  }

  /** Records a view that reaches the application. The first one has the startup values. */
  received(name: string, view: DocumentView | undefined): void {
    const rules = this.rulesOf(name);
    if (view === undefined || rules.length === 0) return;
    for (const rule of rules) rule.startup = startupFor(rule, view) ?? rule.startupWith?.(view) ?? view;
    this.delivered.add(view);
    if (!isGray(view)) this.plain.set(name, view);
  }

  /** Withdraws the startup values that came from this client's views, so that the next view has them. */
  withdraw(name: string): void {
    for (const rule of this.rulesOf(name))
      if (rule.startup && this.delivered.has(rule.startup)) rule.startup = rule.startupWith = undefined;
    this.effectiveViews = new WeakMap();
  }

  /**
   * The view with the startup values in place of changed ones. The same object if there are none.
   *
   * @param isFirst true for the result after {@link withdraw}.
   */
  effective(name: string, view: DocumentView, isFirst = false): DocumentView {
    if (this.rulesOf(name).length === 0) return view;
    if (isFirst) return withValuesOf(this.differences(name, view, true), view);
    const made = this.effectiveViews.get(view) ?? withValuesOf(this.differences(name, view), view);
    this.effectiveViews.set(view, made);
    return made;
  }

  isRestartOnly(name: string, path: string, view: DocumentView): boolean {
    const paths = [...view.values.keys()].filter((each) => isTouched([path], each));
    return this.rulesOf(name).some(({ covers }) => paths.some((each) => covers(each, view)));
  }

  hasVariables(name: string): boolean {
    return this.rulesOf(name).some(({ variableOf }) => variableOf !== undefined);
  }

  /**
   * The variables that must be live for a reader of these paths to get any release. Empty if one of the paths already
   * follows releases. A path that is declared restart-only is left out, because that is intended.
   */
  blockingVariables(name: string, paths: readonly string[], view: DocumentView): readonly string[] {
    const variables = new Set<string>();
    for (const path of paths) {
      const leaves = view.values.has(path) ? [] : pathsOf([view]).filter((each) => isTouched([path], each));
      for (const leaf of leaves.length > 0 ? leaves : [path]) {
        const rules = this.rulesOf(name).filter(({ covers }) => covers(leaf, view));
        if (rules.some(({ variableOf }) => variableOf === undefined)) continue;
        const variable = rules[0]?.variableOf?.(leaf);
        if (variable === undefined || this.settings?.wiring?.liveSource?.isLive(leaf) === true) return [];
        variables.add(variable);
      }
    }
    return [...variables];
  }

  withheld(name: string, view: DocumentView): readonly WithheldPath[] {
    if (this.rulesOf(name).length === 0) return [];
    const plain = this.plain.get(name);
    return [...this.differences(name, view)].map(([path, startup]) => ({
      path: plainPath(path),
      origin: (view.origins.get(path) ?? startup.origins.get(path))?.namespace,
      isGray: isGray(view) && (plain === undefined || differs(path, plain, view)),
    }));
  }

  /** The restart-only paths that differ between two views. The first is built only if there are such paths. */
  changedPaths(
    name: string,
    buildBefore: () => DocumentView | undefined,
    after: DocumentView,
  ): readonly string[] {
    const rules = this.rulesOf(name);
    if (rules.length === 0) return [];
    const before = buildBefore();
    const moved = new Set(rules.flatMap((rule) => movedPaths(rule, before, after)));
    return pathsOf([before, after])
      .filter(
        (path) =>
          moved.has(path) ||
          (differs(path, before, after) && rules.some(({ covers }) => covers(path, after))),
      )
      .map(plainPath);
  }

  /** Each changed path, with the view that has its startup value. The oldest rule for a path applies. */
  differences(name: string, view: DocumentView, isFirst = false): ReadonlyMap<string, DocumentView> {
    const rules = this.rulesOf(name)
      .map((rule) => ({ ...rule, startup: startupFor(rule, view) }))
      .filter(({ startup }) => startup !== undefined && !(isFirst && this.delivered.has(startup)));
    const found = new Map<string, DocumentView>();
    if (rules.every(({ startup }) => startup === view)) return found;
    for (const path of pathsOf([view, ...rules.map(({ startup }) => startup)])) {
      const startup = rules.find(({ covers }) => covers(path, view))?.startup;
      if (startup !== undefined && differs(path, startup, view)) found.set(path, startup);
    }
    for (const rule of rules)
      for (const path of movedPaths(rule, rule.startup, view))
        found.set(path, found.get(path) ?? rule.startup!);
    return found;
  }

  private setRules(name: string, rules: Rule[]): void {
    this.rules.set(name, rules);
    this.effectiveViews = new WeakMap();
  }

  private rulesOf(name: string): readonly Rule[] {
    const rules = this.rules.get(name) ?? this.initialRules(name);
    this.rules.set(name, rules);
    return rules;
  }

  private initialRules(name: string): Rule[] {
    const { env, environment = {}, preloaded, restartOnly = [], wrapper, wiring } = this.settings ?? {};
    const rules: Rule[] = [];
    const isLive: Rule['covers'] = (path, view) =>
      wiring?.liveSource?.isLive(path) === true &&
      (view.values.has(path) || this.live?.canRemove(path) !== false);
    if (preloaded?.namespaces.includes(name) === true)
      rules.push({
        covers: (path, view) => preloaded.covers(name, path) && !isLive(path, view),
        isFlat: true,
        variableOf: (path) => preloaded.variableOf(path),
        startup: preloaded.startupView(name),
      });
    const supervised = supervisedIn(environment);
    if (supervised?.namespaces.includes(name) === true && supervised.env === env)
      rules.push({
        covers: (path, view) => supervised.covers(path) && !isLive(path, view),
        isFlat: true,
        variableOf: supervised.variableOf,
        startup: this.seeds.get(name),
        isSource: (view) => this.startupView(name) === undefined && supervised.isSource(view.tree),
        startupWith: (first) => {
          const known = this.startupView(name);
          // The first view itself can be withdrawn, if a config class rejects it.
          if (known !== undefined) return identityOf(known) === identityOf(first) ? first : known;
          const values = wrapper?.decisions$.value?.fallback?.[name];
          return values && { ...first, values: new Map(values) as DocumentView['values'] };
        },
      });
    if (restartOnly.length > 0)
      rules.push({ covers: coverageOfPaths(restartOnly), startup: this.seeds.get(name) });
    return rules;
  }
}

/** A fallback stands for the release that the variables came from only until that release arrives. */
function startupFor({ startup, isSource }: Rule, view: DocumentView): DocumentView | undefined {
  const isFallback = startup !== undefined && startup.freshness.kind !== 'live';
  return isFallback && view.freshness.kind === 'live' && isSource?.(view) === true ? view : startup;
}

type RestartDefinition = Pick<ConfigClassDefinition<object>, 'properties' | 'restartOnly'>;

/** The restart-only paths of a class. Undefined if that is its whole namespace. */
export function restartPathsOf({
  properties,
  restartOnly: isDefault = false,
}: RestartDefinition): readonly string[] | undefined {
  if (properties === undefined) return isDefault ? undefined : [];
  return Object.entries(properties).flatMap(([property, { path = property, restartOnly = isDefault }]) =>
    restartOnly ? path : [],
  );
}

function coverageOf(definition: RestartDefinition): Rule['covers'] | undefined {
  const paths = restartPathsOf(definition);
  if (paths === undefined) return () => true;
  return paths.length === 0 ? undefined : coverageOfPaths(paths);
}

function coverageOfPaths(paths: readonly string[]): Rule['covers'] {
  const plain = paths.map(plainPath);
  return (path) => isTouched(plain, path);
}

function isGray(view: DocumentView): boolean {
  return documentsOf(inputsOf(view)).some(({ release }) => release.gray !== undefined);
}

export function pathsOf(views: readonly (DocumentView | undefined)[]): readonly string[] {
  return [...new Set(views.flatMap((view) => [...(view?.values.keys() ?? [])]))];
}

export function differs(path: string, a: DocumentView | undefined, b: DocumentView): boolean {
  return !sameValue(a?.values.get(path) ?? null, b.values.get(path) ?? null);
}

/** The leaves of reordered maps that are restart-only as a whole. */
function movedPaths(
  { covers, isFlat }: Rule,
  before: DocumentView | undefined,
  after: DocumentView,
): readonly string[] {
  if (isFlat === true || before === undefined) return [];
  const maps = reorderedPaths(before.tree, after.tree).filter((map) => covers(map, after));
  return maps.flatMap((map) => {
    const leaves = [...before.values.keys()].filter((path) => isTouched([map], path));
    return leaves.every((path) => covers(path, after)) ? leaves : [];
  });
}

export function withValuesOf(sources: ReadonlyMap<string, DocumentView>, view: DocumentView): DocumentView {
  if (sources.size === 0) return view;
  const [values, origins] = [new Map(view.values), new Map(view.origins)];
  for (const [path, source] of sources) {
    copyEntry(path, source.values, values);
    copyEntry(path, source.origins, origins);
  }
  if (view.format === 'text')
    return Object.freeze({ ...view, values, origins, text: sources.get('')?.text ?? view.text });
  const tree = deepFrozen(mergeTrees({}, unflatten(inStartupOrder(values, sources, view))));
  return Object.freeze({ ...view, values, origins, tree });
}

/** Puts each path that the release has removed or moved behind the one that preceded it at startup. */
function inStartupOrder(
  values: DocumentView['values'],
  sources: ReadonlyMap<string, DocumentView>,
  released: DocumentView,
): DocumentView['values'] {
  const ranks = new Map([...values.keys()].map((path, at) => [path, at]));
  const step = 1 / (values.size + 1);
  for (const startup of new Set(sources.values())) {
    const maps = reorderedPaths(startup.tree, released.tree);
    let rank = -1;
    for (const path of startup.values.keys()) {
      const isDisplaced =
        sources.get(path) === startup && (!released.values.has(path) || isTouched(maps, path));
      if (isDisplaced) ranks.set(path, rank + step);
      rank = ranks.get(path) ?? rank;
    }
  }
  return new Map([...values].sort(([a], [b]) => ranks.get(a)! - ranks.get(b)!));
}

function copyEntry<T>(path: string, from: ReadonlyMap<string, T>, to: Map<string, T>): void {
  const value = from.get(path);
  if (value === undefined) to.delete(path);
  else to.set(path, value);
}
