import { type Found } from '@conclave/center-api';
import { decodeNumber, formatRef, isWithin, type NamespaceId, type Place } from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { ReleasedLayers } from '../../pipeline/changes/released-layers.js';
import { type Principal } from '../../platform/access/principal.js';
import { canViewReleased } from '../../platform/namespace/sharing.js';
import { StoreClient } from '../../platform/runtime/runtime.js';
import { LiveRows, ofKind } from '../../platform/store/live-rows.js';
import { PublicNamespaces } from '../../platform/store/public-namespaces.js';
import { Tombstones } from '../../platform/store/tombstones.js';
import { type IndexQueries } from '../index/index-queries.js';
import { draftValues } from './draft-values.js';
import { excerpt } from './excerpt.js';
import { type Dependent, inheritedValues } from './inherited-values.js';
import { type ValueMatcher } from './value-matcher.js';

export interface SearchScope {
  readonly principal: Principal;
  /** Undefined for all environments. */
  readonly env: string | undefined;
  readonly matcher: ValueMatcher;
}

/** Searches the values and releases that a caller can view. Each method does only the work for the results that are consumed. */
@Injectable()
export class ValueSearch {
  constructor(
    private readonly client: StoreClient,
    private readonly rows: LiveRows,
    private readonly tombstones: Tombstones,
    private readonly publics: PublicNamespaces,
  ) {}

  async *released(queries: IndexQueries, { principal, env, matcher }: SearchScope): AsyncGenerator<Found> {
    const shared = await this.publicPlaces(principal);
    const places = [...principal.grants, ...shared];
    const deleted = await this.deleted(principal, shared);
    for await (const row of queries.texts({ kind: 'value', words: matcher.words, env, places, deleted })) {
      const found = await matcher.found(row);
      if (found !== undefined) yield { ...found, release: decodeNumber(row.release).toString() };
    }
  }

  async *inherited(queries: IndexQueries, scope: SearchScope): AsyncGenerator<Found> {
    const publics = await this.publics.read();
    for (const [env, dependents] of Map.groupBy(await this.dependents(scope), (each) => each.env)) {
      yield* inheritedValues(
        {
          dependents,
          layers: new ReleasedLayers(this.client, env, scope.principal, publics).at(),
          search: (bases, words) =>
            queries.texts({ kind: 'value', words, env, places: bases.map((base) => ({ ...base, env })) }),
        },
        scope.matcher,
      );
    }
  }

  async *drafted(scope: SearchScope): AsyncGenerator<Found> {
    const isSearched = await this.namespaceFilter(scope);
    const drafts = ofKind(await this.rows.read('drafts'), 'draft')
      .filter(({ key }) => isSearched(key.id))
      .map(({ key, row }) => ({ id: key.id, row }));
    yield* draftValues(drafts, scope.matcher);
  }

  /** Searches the comments of releases. */
  async *releases(queries: IndexQueries, scope: SearchScope): AsyncGenerator<Found> {
    const {
      principal,
      matcher: { words },
    } = scope;
    const query = {
      words,
      env: scope.env,
      places: principal.grants,
      deleted: await this.deleted(principal, []),
    };
    for await (const { env, app, namespace, release, text } of queries.texts({ ...query, kind: 'release' })) {
      const number = decodeNumber(release).toString();
      yield { kind: 'release', env, app, namespace, release: number, text: excerpt(text, words) };
    }
  }

  private async dependents(scope: SearchScope): Promise<readonly Dependent[]> {
    const isSearched = await this.namespaceFilter(scope);
    const [publics, deletions] = await Promise.all([this.publics.read(), this.tombstones.read()]);
    const isViewed = (id: NamespaceId): boolean =>
      canViewReleased(scope.principal, id, publics.has(formatRef(id))) && !deletions.hides(id);
    return ofKind(await this.rows.read('config'), 'current').flatMap(({ key: { id }, row }) => {
      const bases = row.extends.filter((base) => isViewed({ ...base, env: id.env }));
      return bases.length > 0 && isSearched(id) ? { ...id, bases } : [];
    });
  }

  /** Another team's public namespace shows neither its draft nor its bases, so this needs the role viewer. */
  private async namespaceFilter({ principal, env }: SearchScope): Promise<(id: NamespaceId) => boolean> {
    const deletions = await this.tombstones.read();
    return (id) => id.env === (env ?? id.env) && principal.may('viewer', id) && !deletions.hides(id);
  }

  private async deleted(principal: Principal, shared: readonly NamespaceId[]): Promise<readonly Place[]> {
    return (await this.tombstones.read()).all
      .map(({ object }) => object)
      .filter((object) => principal.may('viewer', object) || shared.some((place) => isWithin(object, place)));
  }

  /** The public namespaces of other teams, in the environments where the principal has a role. */
  private async publicPlaces(principal: Principal): Promise<readonly NamespaceId[]> {
    const envs = new Set(principal.grants.map(({ env }) => env));
    const refs = [...(await this.publics.read()).values()];
    return (envs.has('*') ? ['*'] : [...envs])
      .flatMap((env) => refs.map((ref) => ({ env, ...ref })))
      .filter((place) => !principal.may('viewer', place));
  }
}
