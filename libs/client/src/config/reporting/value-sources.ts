import { type ConfigValue, familyOf, type LocalSource, plainPath, sameValue } from '@conclave/config-model';
import { defaultsInUse } from './class-defaults.js';
import { environmentPaths } from '../serving/class-values.js';
import { type ConfigClassDefinition } from '../model/config-class.js';
import { type ConfigSettings } from '../model/config-options.js';
import { type DocumentView } from '../model/document-view.js';
import { inputsOf, releasedValues } from '../receiving/effective-document.js';
import { isTouched } from '../serving/environment-layer.js';
import { listItemAt } from '../values/list-items.js';
import { type StartupValues } from '../serving/startup-values.js';

type Definition = ConfigClassDefinition<object>;

/** A value that does not come from a release. */
export interface LocalLeaf extends Pick<LocalSource, 'kind' | 'name'> {
  /** Without escapes. */
  readonly path: string;
  /** Null when the source removes the key. */
  readonly value: unknown;
}

/** The view that a path has its value from, in place of the running one. */
export interface HeldLeaf {
  readonly view: DocumentView;
  readonly isStartup: boolean;
}

/** Everything that the center cannot derive from the running releases. Nothing is redacted yet. */
export interface ValueSources {
  /** In the order of precedence. */
  readonly local: readonly LocalLeaf[];
  /** By path without escapes. */
  readonly held: ReadonlyMap<string, HeldLeaf>;
}

export interface SourceContext {
  /** The namespace, as `app/namespace`. */
  readonly name: string;
  readonly classes: readonly { readonly definition: Definition; readonly view: DocumentView }[];
  readonly startup: StartupValues;
  readonly settings: ConfigSettings;
}

export function valueSources(running: DocumentView, context: SourceContext): ValueSources {
  const { name, classes, startup, settings } = context;
  const held = heldLeaves(running, context);
  const views = new Set([running, ...[...held.values()].map(({ view }) => view)]);
  const inUse = classes.map(({ definition, view }) => [definition, startup.effective(name, view)] as const);
  const overrides = [
    ...presetLeaves(running, context),
    ...[...views].flatMap((view) =>
      fileLeaves(view, settings).filter(({ path }) => (held.get(path)?.view ?? running) === view),
    ),
    ...inUse.flatMap(([definition, view]) => variableLeaves(definition, view, context)),
  ];
  const set = overrides.filter(({ value }) => value !== null);
  const defaults = inUse.flatMap(([definition, view]) => defaultsInUse(definition, view, set, settings));
  // A default applies where an override has removed the released value.
  return { local: [...set, ...defaults, ...overrides.filter(({ value }) => value === null)], held };
}

/** A class can fall back alone at its start. If another one reads the same path, the older value is reported. */
function heldLeaves(running: DocumentView, { name, classes, startup }: SourceContext): ValueSources['held'] {
  const held = new Map<string, HeldLeaf>();
  const behind = classes.filter(({ view }) => view === running);
  for (const { definition, view } of classes.filter((each) => !behind.includes(each))) {
    const withheld = startup.differences(name, view);
    for (const path of new Set([...running.values.keys(), ...view.values.keys()])) {
      if (sameValue(running.values.get(path) ?? null, view.values.get(path) ?? null)) continue;
      if (reads(definition, path) && !behind.some((other) => reads(other.definition, path)))
        held.set(plainPath(path), { view: withheld.get(path) ?? view, isStartup: withheld.has(path) });
    }
  }
  for (const [path, view] of startup.differences(name, running))
    held.set(plainPath(path), { view, isStartup: true });
  return held;
}

function reads({ properties }: Definition, asked: string): boolean {
  const paths = Object.entries(properties ?? {}).map(([name, { path = name }]) => plainPath(path));
  return properties === undefined || isTouched(paths, asked);
}

function fileLeaves(view: DocumentView, { overrideFile = '' }: ConfigSettings): readonly LocalLeaf[] {
  const inputs = inputsOf(view);
  if (inputs === undefined || (inputs.override ?? inputs.pinned) === undefined) return [];
  const pin = view.freshness.kind === 'pinned' ? view.freshness.source : undefined;
  const released = new Set([...releasedValues(inputs).keys()].map(plainPath));
  const leaves = [...view.values].flatMap(([written, value]): LocalLeaf[] => {
    const path = plainPath(written);
    const { source, namespace } = view.origins.get(written) ?? {};
    if (released.delete(path) && source !== 'override') return [];
    const name = namespace === undefined ? overrideFile : (pin ?? overrideFile);
    return [{ kind: 'file', name, path, value }];
  });
  return [
    ...leaves,
    ...[...released].map((path): LocalLeaf => ({ kind: 'file', name: overrideFile, path, value: null })),
  ];
}

/** The variables that take precedence over the preload's. */
function presetLeaves(
  view: DocumentView,
  { name: namespace, settings }: SourceContext,
): readonly LocalLeaf[] {
  const { preloaded, environment } = settings;
  const paths = new Set(preloaded?.overriddenPaths(namespace, view));
  if (paths.size === 0) return [];
  return [...view.values.keys()]
    .filter((path) => paths.has(plainPath(path)))
    .map((path) => {
      const name = preloaded?.variableOf(path) ?? '';
      return { kind: 'variable', name, path: plainPath(path), value: environment[name] };
    });
}

function variableLeaves(
  definition: Definition,
  view: DocumentView,
  { name: namespace, settings }: SourceContext,
): readonly LocalLeaf[] {
  const { preloaded, environment } = settings;
  const paths = environmentPaths(definition, view, settings);
  const isPreloaded = (path: string, name: string): boolean =>
    preloaded?.startupView(namespace)?.values.has(path) === true &&
    preloaded.covers(namespace, path) &&
    preloaded.variableOf(path) === name;
  return Object.entries(definition.properties ?? {}).flatMap(([property, { env: name, path = property }]) => {
    const value = name === undefined ? undefined : environment[name];
    if (name === undefined || value === undefined || !paths.includes(path) || isPreloaded(path, name))
      return [];
    const leaf = (at: string, held: ConfigValue): LocalLeaf => ({
      kind: 'variable',
      name,
      path: plainPath(at),
      value: held,
    });
    // In a tree, the string replaces a whole object, but not the list that contains it.
    const replacesOthers = familyOf(view.format) === 'tree' && listItemAt(view.values, path) === undefined;
    const others = replacesOthers ? [...view.values.keys()] : [];
    return [
      leaf(path, value),
      ...others.filter((at) => isTouched([plainPath(path)], at)).map((at) => leaf(at, null)),
    ];
  });
}
