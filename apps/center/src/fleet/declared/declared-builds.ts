import { type Entry } from '@conclave/client';
import { ConfigModelError, declaredPrefix, type DeclaredRow, decodeDeclared } from '@conclave/config-model';
import { Injectable } from '@nestjs/common';
import { LRUCache } from 'lru-cache';
import { StoreClient } from '../../platform/runtime/runtime.js';

export interface AppId {
  readonly env: string;
  readonly app: string;
}

export interface Build extends Pick<Entry, 'key' | 'modRevision'> {
  /** Undefined for a malformed or oversized report. */
  readonly row: DeclaredRow | undefined;
}

/** The number of builds of one app that a request reads. */
export const consideredBuilds = 50;
const cacheBytesMax = 32 * 1024 * 1024;

/** Reads the reports of builds. Each is cached under its revision, so nothing has to be invalidated. */
@Injectable()
export class DeclaredBuilds {
  private readonly cache = new LRUCache<string, Build>({ maxSize: cacheBytesMax });

  constructor(private readonly client: StoreClient) {}

  async newest(id: AppId): Promise<readonly Build[]> {
    return this.read(await this.list(id, consideredBuilds, 'descend'));
  }

  /** The keys of the reports in the order of their last write. */
  async list({ env, app }: AppId, limit: number, order: 'ascend' | 'descend'): Promise<readonly Entry[]> {
    const prefix = declaredPrefix(env, app);
    const rangeEnd = `${prefix.slice(0, -1)}0`;
    const sort = { by: 'mod', order } as const;
    return (await this.client.kv.range(prefix, { rangeEnd, limit, keysOnly: true, sort })).entries;
  }

  /** One at a time, which bounds the memory for oversized rows. */
  async read(versions: readonly Entry[]): Promise<readonly Build[]> {
    const builds: Build[] = [];
    for (const { key, modRevision } of versions) {
      const build = this.cache.get(`${modRevision} ${key}`) ?? (await this.load(key));
      if (build !== undefined) builds.push(build);
    }
    return builds;
  }

  private async load(key: string): Promise<Build | undefined> {
    const entry = await this.client.kv.get(key);
    if (entry === null) return undefined;
    const { modRevision, text } = entry;
    const build = { key, modRevision, row: readable(text) };
    const size = 4 * (key.length + (build.row === undefined ? 0 : text.length)) + 400;
    this.cache.set(`${modRevision} ${key}`, build, { size });
    return build;
  }
}

function readable(text: string): DeclaredRow | undefined {
  try {
    return decodeDeclared(text);
  } catch (error) {
    if (error instanceof ConfigModelError) return undefined;
    throw error;
  }
}
