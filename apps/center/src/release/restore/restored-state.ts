import { type AppPath } from '@conclave/center-api';
import {
  type ConfigValue,
  formatRef,
  leafChanges,
  type NamespaceId,
  type NamespaceRef,
  plainPath,
  sealedTextsIn,
  SecretPaths,
  secretsOf,
} from '@conclave/config-model';
import { type ConfigHistory } from '../../activity/history/config-history.js';
import { type Moment } from '../../activity/history/release-chain.js';
import { type Layer, type Layers, merged } from '../../pipeline/changes/effective-values.js';
import { type Masking } from '../../pipeline/changes/masking.js';
import { ReleaseConflictError } from '../../pipeline/publishing/release-request.js';
import { includesRef } from '../../platform/namespace/dependents.js';
import { type Deviation, type Obstacle, type Overridden, overrideBases } from './base-overrides.js';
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

/** Computes the documents of an app that yield the effective values of an earlier moment. */
export class RestoredState {
  private readonly targets = new Map<string, KeptSecrets>();
  private readonly restored = new Map<string, RestoredNamespace>();
  private readonly visited = new Set<string>();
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
    for (const id of context.history.subjects) await state.restore(id);
    return state.restored;
  }

  private async addTarget(id: NamespaceId): Promise<void> {
    const { masking } = this.context;
    const [earlier, current] = [await this.earlier(id), await this.current(id)];
    if (earlier === undefined || current === undefined) return;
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
    for (const base of links) await this.restore(base);
    const own = (base: NamespaceRef): Layer | undefined => this.targets.get(formatRef(base))?.layer;
    const earlier = await present(earlierLinks, async (base) => own(base) ?? this.earlier(base));
    const { remaining, ...result } = await overrideBases(
      { ...target.layer, extends: links },
      await present(
        links,
        async (base) => this.restored.get(formatRef(base))?.layer ?? own(base) ?? this.current(base),
      ),
      earlier,
      (deviation) => this.obstacleOf(id, deviation, earlier),
    );
    const selected = this.selectedIn(id);
    const isHidden =
      links.length < earlierLinks.length || remaining.some(({ reason }) => reason === 'hidden');
    this.restored.set(formatRef(id), {
      ...result,
      changedSecrets: target.changed,
      remaining: [
        ...target.changed.flatMap((path) =>
          selected.has(plainPath(path)) ? [] : { path, reason: 'secret' as const },
        ),
        ...remaining.filter(({ reason }) => reason !== 'hidden'),
        ...(isHidden ? [{ reason: 'hidden' as const }] : []),
      ],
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
    return (await masking.leaf(id, deviation)).isSecret === true ? 'inherited-secret' : undefined;
  }

  private selectedIn(id: NamespaceId): ReadonlySet<string> {
    return new Set(
      this.context.selected.flatMap(({ namespace, path }) =>
        namespace === id.namespace ? plainPath(path) : [],
      ),
    );
  }
}

function hasSecret(value: ConfigValue | undefined): boolean {
  return sealedTextsIn(value).length > 0;
}

async function present(refs: readonly NamespaceRef[], layers: Layers): Promise<readonly Layer[]> {
  const found = (await Promise.all(refs.map(layers))).filter((layer) => layer !== undefined);
  if (found.some(({ isGone }) => isGone === true)) throw new ReleaseConflictError([]);
  return found;
}
