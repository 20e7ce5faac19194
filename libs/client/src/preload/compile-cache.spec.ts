import {
  chmodSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  rmSync,
  statSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { beforeEach, expect, it, onTestFinished, vi } from 'vitest';
import { compileCacheFolder } from './compile-cache.js';

const uid = process.getuid!();
let home: string;
let folder: string;

beforeEach(() => {
  home = mkdtempSync(join(tmpdir(), 'conclave-compile-'));
  folder = join(home, `conclave-compiled-${uid}`);
  return () => rmSync(home, { recursive: true });
});

const dayMs = 24 * 60 * 60_000;
const now = Date.UTC(2020, 0, 1);
const start = (variables = {}) => compileCacheFolder({ XDG_CACHE_HOME: home, ...variables }, now);

/** Starts a deployment twice, and fills its cache at a time before `now`. */
function deploy(path: string, ageMs: number): string {
  const cwd = vi.spyOn(process, 'cwd').mockReturnValue(path);
  const [first, cache] = [start(), start()!];
  cwd.mockRestore();
  expect(first).toBeUndefined();
  writeFileSync(join(cache, 'module'), '');
  utimesSync(cache, new Date(now - ageMs), new Date(now - ageMs));
  return cache;
}

const caches = () => new Set(readdirSync(folder).map((name) => join(folder, name)));

it('creates a private folder at the first start, and uses it from the second', () => {
  expect([start(), dirname(start()!)]).toEqual([undefined, folder]);
  expect(statSync(folder).mode & 0o777).toBe(0o700);
});

it('keeps the caches of the last ten deployments', () => {
  const all = Array.from({ length: 15 }, (_, at) => deploy(`/srv/releases/${at}`, (15 - at) * dayMs));
  expect(caches()).toEqual(new Set(all.slice(5)));
});

it('deletes a cache after 30 days, also that of the deployment that starts', () => {
  deploy('/srv/gone', 31 * dayMs);
  const own = deploy(process.cwd(), 31 * dayMs);
  expect([start(), start()]).toEqual([undefined, own]);
  expect([caches(), readdirSync(own)]).toEqual([new Set([own]), []]);
});

it.each(['NODE_DISABLE_COMPILE_CACHE', 'NODE_COMPILE_CACHE', 'NODE_V8_COVERAGE'])(
  'neither creates nor uses the folder with %s',
  (name) => {
    start({ [name]: '1' });
    expect(readdirSync(home)).toEqual([]);
    start();
    expect(start({ [name]: '1' })).toBeUndefined();
  },
);

it.each([0o770, 0o707])('does not use a folder that others can write to (mode %d)', (mode) => {
  start();
  chmodSync(folder, mode);
  expect(start()).toBeUndefined();
});

it('does not use a symbolic link', () => {
  mkdirSync(join(home, 'other'), { mode: 0o700 });
  symlinkSync(join(home, 'other'), folder);
  expect(start()).toBeUndefined();
});

it('does not use a folder of another user', () => {
  mkdirSync(join(home, `conclave-compiled-${uid + 1}`), { mode: 0o700 });
  const getuid = vi.spyOn(process, 'getuid').mockReturnValue(uid + 1);
  onTestFinished(() => getuid.mockRestore());
  expect(start()).toBeUndefined();
});

it('starts without a cache if the folder cannot be created', () => {
  expect(start({ XDG_CACHE_HOME: join(home, 'missing') })).toBeUndefined();
});
