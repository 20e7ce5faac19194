import { CenterError, type Found, type SearchQuery, type SearchResult } from '@conclave/center-api';
import { decodeNumber, isWithin, type NamespaceId } from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { type Principal } from '../../platform/access/principal.js';
import { DeclaredSecrets } from '../../fleet/declared/declared-secrets.js';
import { searchMask } from './masked-search.js';
import { CatalogueService } from '../../catalogue/catalogue.service.js';
import { CenterIndex } from '../index/center-index.js';
import { type IndexedText } from '../index/entities/indexed-text.js';
import { NewestAudit } from '../index/newest-audit.js';
import { InstanceService } from '../../fleet/instance/instance.service.js';
import { PublicNamespaces } from '../../platform/store/public-namespaces.js';
import { Tombstones } from '../../platform/store/tombstones.js';
import { excerpt } from './excerpt.js';
import { fitting, foundApp, foundInstance, foundNamespace } from './found-names.js';

const limitDefault = 8;
const wordsMax = 8;

/**
 * Searches names, values and releases. Names come from the store, so they are found even without an index.
 */
@Injectable()
export class SearchService {
  constructor(
    private readonly catalogue: CatalogueService,
    private readonly instances: InstanceService,
    private readonly index: CenterIndex,
    private readonly newest: NewestAudit,
    private readonly tombstones: Tombstones,
    private readonly publics: PublicNamespaces,
    private readonly declaredSecrets: DeclaredSecrets,
  ) {}

  async find(principal: Principal, { text, env, limit = limitDefault }: SearchQuery): Promise<SearchResult> {
    principal.checkAnyRole();
    const words = text.toLowerCase().split(/\s+/).filter(Boolean).slice(0, wordsMax);
    if (words.length === 0) return { found: [], isIndexing: false };
    const names = await this.names(principal, words, env, limit);
    try {
      const queries = await this.index.queries();
      const isIndexing = !(await this.index.has(await this.newest.revision()));
      const shared = await this.publicPlaces(principal);
      const deleted = (await this.tombstones.read()).all
        .map(({ object }) => object)
        .filter(
          (object) => principal.may('viewer', object) || shared.some((place) => isWithin(object, place)),
        );
      const asked = { words, limit, deleted, ...(env === undefined ? {} : { env }) };
      const texts = [
        ...(await queries.texts({
          ...asked,
          kind: 'value',
          mask: searchMask(this.declaredSecrets, words),
          places: [...principal.grants, ...shared],
        })),
        ...(await queries.texts({ ...asked, kind: 'release', places: principal.grants })),
      ];
      return { found: [...names, ...texts.map((row) => foundText(row, words))], isIndexing };
    } catch (error) {
      if (!(error instanceof CenterError)) throw error;
      return { found: names, isIndexing: false, missing: error.message };
    }
  }

  /** The public namespaces of other teams, in the environments where the principal has a role. */
  private async publicPlaces(principal: Principal): Promise<readonly NamespaceId[]> {
    const envs = new Set(principal.grants.map(({ env }) => env));
    const refs = [...(await this.publics.read()).values()];
    return (envs.has('*') ? ['*'] : [...envs])
      .flatMap((env) => refs.map((ref) => ({ env, ...ref })))
      .filter((place) => !principal.may('viewer', place));
  }

  /** Searches apps, namespaces and instances, with a limit for each kind. */
  private async names(
    principal: Principal,
    words: readonly string[],
    env: string | undefined,
    limit: number,
  ): Promise<readonly Found[]> {
    const { catalogue, instances } = this;
    const fits = fitting(words);
    const envs = env === undefined ? (await catalogue.envs(principal)).map(({ name }) => name) : [env];
    const apps = (await catalogue.apps(principal))
      .filter(({ name, description }) => fits(name, description))
      .map(foundApp);
    const namespaces: Found[] = [];
    const running: Found[] = [];
    for (const each of envs) {
      const named = (await catalogue.namespaces(principal, each)).filter(({ app, namespace, description }) =>
        fits(`${app}/${namespace}`, description),
      );
      namespaces.push(...named.map((found) => foundNamespace(each, found)));
      const called = (await instances.list(principal, each)).filter(({ instance, address }) =>
        fits(instance, address),
      );
      running.push(...called.map((found) => foundInstance(each, found)));
    }
    return [apps, namespaces, running].flatMap((found) => found.slice(0, limit));
  }
}

function foundText(
  { kind, env, app, namespace, path, release, text }: IndexedText,
  words: readonly string[],
): Found {
  const place = { kind, env, app, namespace, release: decodeNumber(release).toString() };
  return { ...place, ...(kind === 'value' ? { path } : {}), text: excerpt(text, words) };
}
