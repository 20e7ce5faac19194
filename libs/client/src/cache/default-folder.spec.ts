import {
  chmodSync,
  chownSync,
  lchownSync,
  mkdtempSync,
  readdirSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { type ConfigWarning } from '../base/config-warning.js';
import { type CachedState, type CacheStore } from './cache-store.js';
import { fileCache, type FileCacheOptions } from './file-cache.js';

const id = ['config', 'dev', 'shop'];
const state: CachedState = { clusterId: 1n, revision: 2n, savedAt: 3, entries: [] };
const isRoot = process.getuid?.() === 0;
/** Root is trusted, so a test that runs as root gives its files to this user. */
const uid = isRoot ? 4_001 : (process.getuid?.() ?? 0);

let parent: string;
let warnings: ConfigWarning[];

beforeEach(() => {
  parent = mkdtempSync(join(tmpdir(), 'default-folder-'));
  warnings = [];
});

afterEach(() => {
  vi.unstubAllEnvs();
  vi.restoreAllMocks();
  rmSync(parent, { recursive: true, force: true });
});

const runAs = (user: number) => vi.spyOn(process as { getuid(): number }, 'getuid').mockReturnValue(user);
const open = (options?: FileCacheOptions): CacheStore =>
  fileCache({ onWarning: (warning) => warnings.push(warning), ...options });

async function usable(cache: CacheStore): Promise<string[]> {
  const found = { cache: await cache.load(id), pinned: await cache.pinned?.(id) };
  return Object.entries(found).flatMap(([name, content]) => (content === undefined ? [] : [name]));
}

describe.each(['TMPDIR', 'XDG_CACHE_HOME'])('the default cache folder under %s', (variable) => {
  /** Fills the default folder of `user`, and gives it to `uid`. */
  async function filled(user = uid): Promise<string> {
    vi.stubEnv('XDG_CACHE_HOME', '');
    vi.stubEnv(variable, parent);
    const directory = join(parent, variable === 'TMPDIR' ? `conclave-${user}` : 'conclave');
    await open({ directory }).save(id, state);
    writeFileSync(join(directory, 'config+dev+shop.pinned.json'), '{"version":1,"entries":{}}');
    if (isRoot) chownSync(directory, uid, uid);
    runAs(user);
    return directory;
  }

  it('is used if it belongs to this user', async () => {
    await filled();
    expect(await usable(open())).toEqual(['cache', 'pinned']);
    expect(warnings).toEqual([]);
  });

  it('is neither read nor written if it belongs to another user, unless it is passed explicitly', async () => {
    const directory = await filled(uid + 1);
    const cache = open();
    expect(await usable(cache)).toEqual([]);
    expect(await usable(cache)).toEqual([]);
    await cache.save(['watch'], state);
    expect(readdirSync(directory)).toHaveLength(2);
    expect(warnings.map(({ code }) => code)).toEqual(['cache-unusable', 'cache-not-written']);
    expect(warnings[0]?.message).toMatch(`${directory} belongs to another user (uid ${uid})`);
    expect(warnings[0]?.message).toMatch('delete it, or choose another folder');
    expect(await usable(open({ directory }))).toEqual(['cache', 'pinned']);
  });

  it('is not read while every user can write to it', async () => {
    const directory = await filled();
    const cache = open();
    chmodSync(directory, 0o1777);
    expect(await usable(cache)).toEqual([]);
    chmodSync(directory, 0o755);
    expect(await usable(cache)).toEqual(['cache', 'pinned']);
  });

  it('may be group-writable only on a configured volume', async () => {
    chmodSync(await filled(), 0o770);
    expect(await usable(open())).toEqual(variable === 'TMPDIR' ? [] : ['cache', 'pinned']);
  });

  it('may be a link only on a configured volume, and only to a trusted folder', async () => {
    const directory = await filled();
    const target = join(parent, 'target');
    renameSync(directory, target);
    symlinkSync(target, directory);
    expect(await usable(open())).toEqual(variable === 'TMPDIR' ? [] : ['cache', 'pinned']);
    chmodSync(target, 0o777);
    expect(await usable(open())).toEqual([]);
  });

  it("is not read through another user's link", async () => {
    const directory = await filled(uid + 1);
    rmSync(directory, { recursive: true });
    // The target belongs to root, so only the link is suspect.
    symlinkSync('/', directory);
    if (isRoot) lchownSync(directory, uid, uid);
    await open().load(id);
    expect(warnings).toMatchObject([{ message: expect.stringContaining('belongs to another user') }]);
  });

  it('causes no warning before it exists', async () => {
    rmSync(await filled(), { recursive: true });
    expect(await usable(open())).toEqual([]);
    expect(warnings).toEqual([]);
  });
});
