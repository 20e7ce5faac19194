import {
  CenterError,
  type Found,
  groupOfFound,
  type SearchQuery,
  type SearchResult,
} from '@conclave/center-api';
import { Injectable } from '@nestjs/common';
import { CatalogueService } from '../../catalogue/catalogue.service.js';
import { DeclaredSecrets } from '../../fleet/declared/declared-secrets.js';
import { InstanceService } from '../../fleet/instance/instance.service.js';
import { type Principal } from '../../platform/access/principal.js';
import { CenterIndex } from '../index/center-index.js';
import { NewestAudit } from '../index/newest-audit.js';
import { fitting, foundApp, foundInstance, foundNamespace } from './found-names.js';
import { ValueMatcher } from './value-matcher.js';
import { ValueSearch } from './value-search.js';

const limitDefault = 8;
const wordsMax = 8;

/** Searches names, values and releases. Names and drafts come from the store, so they are found even without an index. */
@Injectable()
export class SearchService {
  constructor(
    private readonly catalogue: CatalogueService,
    private readonly instances: InstanceService,
    private readonly index: CenterIndex,
    private readonly newest: NewestAudit,
    private readonly values: ValueSearch,
    private readonly declaredSecrets: DeclaredSecrets,
  ) {}

  async find(principal: Principal, { text, env, limit = limitDefault }: SearchQuery): Promise<SearchResult> {
    principal.checkAnyRole();
    const words = text.toLowerCase().split(/\s+/).filter(Boolean).slice(0, wordsMax);
    if (words.length === 0) return { found: [], isIndexing: false };
    const scope = { principal, env, matcher: new ValueMatcher(this.declaredSecrets, words) };
    const names = await this.names(principal, words, env);
    // One result beyond the limit shows that a group was cut.
    const drafted = await first(limit + 1, this.values.drafted(scope));
    try {
      const queries = await this.index.queries();
      const isIndexing = !(await this.index.has(await this.newest.revision()));
      const released = await first(limit + 1, this.values.released(queries, scope));
      const inherited = await first(limit + 1, this.values.inherited(queries, scope));
      const releases = await first(limit + 1, this.values.releases(queries, scope));
      return { ...limited([...names, released, inherited, drafted, releases], limit), isIndexing };
    } catch (error) {
      if (!(error instanceof CenterError)) throw error;
      return { ...limited([...names, drafted], limit), isIndexing: false, missing: error.message };
    }
  }

  /** Searches apps, namespaces and instances. */
  private async names(
    principal: Principal,
    words: readonly string[],
    env: string | undefined,
  ): Promise<readonly (readonly Found[])[]> {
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
    return [apps, namespaces, running];
  }
}

async function first(count: number, results: AsyncIterable<Found>): Promise<readonly Found[]> {
  const found: Found[] = [];
  for await (const result of results) {
    found.push(result);
    if (found.length === count) break;
  }
  return found;
}

function limited(groups: readonly (readonly Found[])[], limit: number): Pick<SearchResult, 'found' | 'more'> {
  const more = groups.filter(({ length }) => length > limit).map(([found]) => groupOfFound(found!));
  return { found: groups.flatMap((group) => group.slice(0, limit)), ...(more.length > 0 && { more }) };
}
