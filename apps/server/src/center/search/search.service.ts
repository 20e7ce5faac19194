import { CenterError, type Found, type SearchQuery, type SearchResult } from '@conclave/center-api';
import { decodeNumber } from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { type Principal } from '../access/principal.js';
import { CatalogueService } from '../catalogue/catalogue.service.js';
import { CenterIndex } from '../index/center-index.js';
import { type IndexedText } from '../index/entities/indexed-text.js';
import { NewestAudit } from '../index/newest-audit.js';
import { InstanceService } from '../instance/instance.service.js';
import { Tombstones } from '../store/tombstones.js';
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
  ) {}

  async find(principal: Principal, { text, env, limit = limitDefault }: SearchQuery): Promise<SearchResult> {
    principal.checkAnyRole();
    const words = text.toLowerCase().split(/\s+/).filter(Boolean).slice(0, wordsMax);
    if (words.length === 0) return { found: [], isIndexing: false };
    const names = await this.names(principal, words, env, limit);
    try {
      const { index, newest } = this;
      const queries = await index.queries();
      const isIndexing = !(await index.has(await newest.revision()));
      const deleted = (await this.tombstones.read()).all
        .map(({ object }) => object)
        .filter((object) => principal.may('viewer', object));
      const asked = {
        words,
        limit,
        deleted,
        places: principal.grants,
        ...(env === undefined ? {} : { env }),
      };
      const texts = [
        ...(await queries.texts({ ...asked, kind: 'value' })),
        ...(await queries.texts({ ...asked, kind: 'release' })),
      ];
      return { found: [...names, ...texts.map((row) => foundText(row, words))], isIndexing };
    } catch (error) {
      if (!(error instanceof CenterError)) throw error;
      return { found: names, isIndexing: false, missing: error.message };
    }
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
