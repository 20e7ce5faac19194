import { type AppPath } from '@conclave/center-api';
import {
  type ConfigValue,
  familyOf,
  formatRef,
  leafChanges,
  type NamespaceId,
  type NamespaceRef,
  plainPath,
  sealedTextsIn,
  SecretPaths,
  secretsOf,
  valuesOf,
} from '@conclave/config-model';
import { type ConfigHistory } from '../../activity/history/config-history.js';
import { type Moment } from '../../pipeline/changes/release-chain.js';
import { type Layer, type Layers, merged } from '../../pipeline/changes/effective-values.js';
import { type Masking } from '../../pipeline/changes/masking.js';
import { ReleaseConflictError } from '../../pipeline/publishing/release-request.js';
import { includesRef } from '../../platform/namespace/dependents.js';
import { basesMax } from '../../platform/namespace/inheritance.js';
import {
  type Deviation,
  effectiveValues,
  type Obstacle,
  type Overridden,
  overrideBases,
} from './base-overrides.js';
import { EffectiveSecrets, withoutChanges } from './effective-secrets.js';
import { keepSecrets, type KeptSecrets } from './kept-secrets.js';

/** One namespace after a restore. */
export interface RestoredNamespace extends Overridden {
  readonly changedSecrets: readonly string[];
}

export interface RestoreContext {
  readonly history: ConfigHistory;
  readonly moment: Moment;
  readonly masking: Masking;
  readonly selected: readonly AppPath[];
  /** True when the app may add a link to this namespace now. */
  readonly canExtend: (base: NamespaceRef) => Promise<boolean>;
  readonly isPublic: (ref: NamespaceRef) => Promise<boolean>;
}

/**
 * Computes the documents of an app that yield the effective values of an earlier moment.
 *
 * Invariant: the effective secrets of every namespace stay as they are now, unless they are selected.
 */
export class RestoredState {
  private readonly targets = new Map<string, KeptSecrets>();
  private readonly restored = new Map<string, RestoredNamespace>();
  private readonly visited = new Set<string>();
  private readonly secrets = new Map<string, EffectiveSecrets>();
  /** The namespaces that keep their current release, because a secret would change otherwise. */
  private readonly unchanged = new Set<string>();
  private readonly earlier: Layers;
  private readonly current: Layers;

  private constructor(private readonly context: RestoreContext) {
    this.earlier = context.history.at(context.moment);
    this.current = context.history.layers.at();
  }

  /** By `app/namespace`, without the namespaces that had no release then. */
  static async compute(context: RestoreContext): Promise<ReadonlyMap<string, RestoredNamespace>> {
    const state = new RestoredState(context);
    for (const id of context.history.subjects) await state.addTarget(id);
    do {
      state.restored.clear();
      state.visited.clear();
      for (const id of context.history.subjects) await state.restore(id);
    } while (await state.keepHarmfulBases());
    return state.restored;
  }

  /** A restored base can replace a secret that an extending namespace gets elsewhere. True when it found a new one. */
  private async keepHarmfulBases(): Promise<boolean> {
    const known = this.unchanged.size;
    for (const id of this.context.history.subjects) {
      const layer = await this.restoredLayer(id);
      if (layer === undefined) continue;
      const bases = await present(layer.extends, (base) => this.restoredLayer(base));
      // The release pipeline reports formats that do not match.
      if (!canInherit(layer, bases) || (await this.unselectedChanges(layer, bases)).length === 0) continue;
      for (const ref of [id, ...layer.extends]) this.unchanged.add(formatRef(ref));
    }
    return this.unchanged.size > known;
  }

  private async addTarget(id: NamespaceId): Promise<void> {
    const { masking } = this.context;
    const [earlier, current] = [await this.earlier(id), await this.current(id)];
    if (current === undefined) return;
    const layers = [...(await present(current.extends, this.current)), current];
    const readable = canInherit(current, layers.slice(0, -1)) ? layers : [current];
    this.secrets.set(formatRef(id), await EffectiveSecrets.of(masking, readable));
    if (earlier === undefined) return;
    // A concurrent release has pruned it.
    if (earlier.isGone === true) throw new ReleaseConflictError([]);
    const declared = await masking.secretPaths(id);
    const { values, originOf } = await merged(id, this.current);
    const inherited = [...values].filter(
      ([path, value]) => originOf(path)?.layer !== current && hasSecret(value),
    );
    const inheritedPaths = new SecretPaths(inherited.map(([path]) => path));
    const target = keepSecrets(earlier, current, {
      isSecret: ({ path, before, after }) =>
        [before, after].some(hasSecret) ||
        declared.hides(path, before, after) ||
        inheritedPaths.hides(path, before),
      cipher:
        secretsOf(current).length + secretsOf(earlier).length > 0 ? await masking.cipher(id) : undefined,
      selected: this.selectedIn(id),
    });
    this.targets.set(formatRef(id), target);
  }

  /** An own base comes first, because the overrides that it gets are inherited too. */
  private async restore(ref: NamespaceRef): Promise<void> {
    const target = this.targets.get(formatRef(ref));
    if (target === undefined || this.visited.has(formatRef(ref))) return;
    this.visited.add(formatRef(ref));
    const { id, extends: earlierLinks } = target.layer;
    const links = await this.possibleLinks(target.layer);
    const plain = { ...target.layer, extends: links };
    const inherited = await this.secrets
      .get(formatRef(id))!
      .changedBy([...(await this.basesOf(plain)), plain]);
    const { remaining, ...result } = await this.withCurrentSecrets(target.layer, links, inherited);
    const visible = inherited.filter(({ from, to }) =>
      [from, to].every((side) => side?.layer.isVisible !== false),
    );
    const [selected, own] = [this.selectedIn(id), new Set(target.changed.map(plainPath))];
    // Selecting one of these brings back the earlier link.
    const selectable = new Set(visible.map(({ name }) => name));
    const inheritedRemaining = remaining.flatMap(({ path, reason }): Overridden['remaining'] => {
      if (path === undefined) return reason === 'hidden' ? [] : [{ reason }];
      if (reason !== 'inherited-secret' || selected.has(plainPath(path))) return [{ path, reason }];
      return own.has(plainPath(path))
        ? []
        : [{ path, reason: selectable.has(plainPath(path)) ? 'secret' : reason }];
    });
    const isHidden =
      links.length < earlierLinks.length || remaining.some(({ reason }) => reason === 'hidden');
    this.restored.set(formatRef(id), {
      ...result,
      changedSecrets: [...target.changed, ...visible.map(({ path }) => path)],
      remaining: [
        ...target.changed.flatMap((path) =>
          selected.has(plainPath(path)) ? [] : { path, reason: 'secret' as const },
        ),
        ...inheritedRemaining,
        ...(isHidden ? [{ reason: 'hidden' as const }] : []),
      ],
    });
  }

  /**
   * An inherited secret is never copied, so its link stays. It tries the earlier links, then those followed by the
   * sources of the secrets, and then the current links. If each changes a secret, the namespace stays as it is.
   */
  private async withCurrentSecrets(
    target: Layer,
    links: readonly NamespaceRef[],
    changes: readonly Deviation[],
  ): Promise<Overridden> {
    const current = (await this.current(target.id))!;
    const origins = this.unselected(current, links, changes).flatMap(({ from }) => from?.layer.id ?? []);
    const sources = current.extends.filter((base) => includesRef(origins, base));
    const combined = [...links.filter((base) => !includesRef(sources, base)), ...sources];
    for (const each of this.unchanged.has(formatRef(target.id)) ? [] : [links, combined, current.extends]) {
      const result = await this.withLinks(target, each);
      if (result !== undefined) return result;
    }
    const listed = changes.flatMap(({ path, from, to }) =>
      [from, to].some((side) => side?.layer.isVisible === false)
        ? []
        : { path, reason: 'inherited-secret' as const },
    );
    return { layer: current, overrides: [], remaining: [{ reason: 'secret' }, ...listed] };
  }

  /** Undefined when a secret would change with these links. */
  private async withLinks(target: Layer, links: readonly NamespaceRef[]): Promise<Overridden | undefined> {
    const document = { ...target, extends: links };
    const bases = await this.basesOf(document);
    if (links.length > basesMax || !canInherit(document, bases)) return undefined;
    const earlier = await present(
      target.extends,
      async (base) => this.targets.get(formatRef(base))?.layer ?? this.earlier(base),
    );
    const { layer, hidden } = withoutChanges(document, await this.unselectedChanges(document, bases));
    const result = await overrideBases(layer, bases, effectiveValues([...earlier, document]), (deviation) =>
      this.obstacleOf(target.id, deviation, earlier),
    );
    if ((await this.unselectedChanges(result.layer, bases)).length > 0) return undefined;
    const values = valuesOf(result.layer);
    return {
      ...result,
      overrides: [...result.overrides, ...hidden.filter((path) => values?.get(path) === null)],
    };
  }

  private async basesOf({ extends: links }: Layer): Promise<readonly Layer[]> {
    for (const base of links) await this.restore(base);
    return present(links, (base) => this.restoredLayer(base));
  }

  private async restoredLayer(ref: NamespaceRef): Promise<Layer | undefined> {
    return (
      (this.restored.get(formatRef(ref)) ?? this.targets.get(formatRef(ref)))?.layer ?? this.current(ref)
    );
  }

  private async unselectedChanges(layer: Layer, bases: readonly Layer[]): Promise<readonly Deviation[]> {
    const changes = await this.secrets.get(formatRef(layer.id))!.changedBy([...bases, layer]);
    return this.unselected((await this.current(layer.id))!, layer.extends, changes);
  }

  /** A secret that is selected in an own base is also selected for the namespaces that keep extending it. */
  private unselected(
    current: Layer,
    links: readonly NamespaceRef[],
    changes: readonly Deviation[],
  ): readonly Deviation[] {
    const isKeptBase = (id: NamespaceId): boolean =>
      id.app === current.id.app && includesRef(current.extends, id) && includesRef(links, id);
    return changes.filter(({ name, from, to }) => {
      const bases = [from, to].flatMap((side) => side?.layer.id ?? []).filter(isKeptBase);
      return ![current.id, ...bases].some((id) => this.selectedIn(id).has(name));
    });
  }

  /** A base without a release at the earlier time may be another team's namespace that has reused the name. */
  private async possibleLinks({ id, extends: links }: Layer): Promise<readonly NamespaceRef[]> {
    const existing = (await this.current(id))?.extends;
    const isPossible = links.map(
      async (base) =>
        includesRef(existing, base) ||
        ((await this.earlier(base)) !== undefined && this.context.canExtend(base)),
    );
    return (await Promise.all(isPossible)).flatMap((is, at) => (is ? links[at]! : []));
  }

  private async obstacleOf(
    id: NamespaceId,
    deviation: Deviation,
    earlier: readonly Layer[],
  ): Promise<Obstacle | undefined> {
    const { masking, isPublic } = this.context;
    const changes = await Promise.all(
      leafChanges(deviation).map((leaf) => masking.isChange({ ...deviation, ...leaf })),
    );
    if (!changes.includes(true)) return 'same';
    // A private base may have had the key under another name, so removing this one could leave the app with neither.
    const sources = deviation.to === undefined ? [deviation.from!.layer, ...earlier] : [deviation.to.layer];
    if (sources.some(({ isVisible }) => !isVisible)) return 'hidden';
    // Other teams read a public document, so it gets no value of the app's own private base either.
    if (deviation.to !== undefined && (await isPublic(id)) && !(await isPublic(deviation.to.layer.id)))
      return 'hidden';
    if ((await masking.leaf(id, deviation)).isSecret === true) return 'inherited-secret';
    return this.secrets.get(formatRef(id))!.isReplacedBy(deviation) ? 'inherited-secret' : undefined;
  }

  private selectedIn(id: NamespaceId): ReadonlySet<string> {
    return new Set(
      this.context.selected.flatMap(({ namespace, path }) =>
        namespace === id.namespace ? plainPath(path) : [],
      ),
    );
  }
}

function canInherit({ format }: Layer, bases: readonly Layer[]): boolean {
  return bases.every((base) => format !== 'text' && familyOf(base.format) === familyOf(format));
}

function hasSecret(value: ConfigValue | undefined): boolean {
  return sealedTextsIn(value).length > 0;
}

async function present(refs: readonly NamespaceRef[], layers: Layers): Promise<readonly Layer[]> {
  const found = (await Promise.all(refs.map(layers))).filter((layer) => layer !== undefined);
  if (found.some(({ isGone }) => isGone === true)) throw new ReleaseConflictError([]);
  return found;
}
