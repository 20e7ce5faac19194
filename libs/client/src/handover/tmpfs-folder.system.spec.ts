import { chmodSync, mkdirSync, mkdtempSync, rmSync, statSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { TmpfsFolder, type TmpfsFolderOptions } from './tmpfs-folder.js';

function temporaryParent(): string {
  const parent = mkdtempSync('/dev/shm/conclave-test-');
  onTestFinished(() => rmSync(parent, { recursive: true }));
  return parent;
}

function prepared(): TmpfsFolder {
  const folder = new TmpfsFolder({ parent: temporaryParent() });
  folder.prepare();
  return folder;
}

function attempt(folder: TmpfsFolder, name: string): Promise<string | undefined> {
  return new Promise((resolve) => {
    const close = folder.connect(name, {
      connected: () => {
        close();
        resolve('connected');
      },
      ended: resolve,
    });
  });
}

it('creates a private folder, in which a socket file outlasts its listener and then refuses connections', async () => {
  const folder = prepared();
  expect(statSync(folder.path).mode & 0o777).toBe(0o700);
  let disconnects = 0;
  const close = await folder.listen('a.sock', () => (disconnects += 1));
  expect(folder.entries()).toEqual([{ name: 'a.sock', isSocket: true }]);
  expect(await attempt(folder, 'a.sock')).toBe('connected');
  await expect.poll(() => disconnects).toBe(1);
  close();
  expect(await attempt(folder, 'a.sock')).toBe('ECONNREFUSED');
  folder.remove('a.sock');
  expect(await attempt(folder, 'a.sock')).toBe('ENOENT');
});

it('does not keep the process running', async () => {
  const folder = prepared();
  const pipes = (): number => process.getActiveResourcesInfo().filter((type) => type === 'PipeWrap').length;
  const before = pipes();
  onTestFinished(await folder.listen('a.sock', () => undefined));
  await new Promise<void>(
    (connected) => void folder.connect('a.sock', { connected, ended: () => undefined }),
  );
  await attempt(folder, 'a.sock');
  expect(pipes()).toBe(before);
});

it.each<[string, TmpfsFolderOptions]>([
  ['is not Linux', { platform: 'darwin' }],
  ['is not on tmpfs', { parent: '/proc' }],
  ['belongs to another user', { uid: 54_321 }],
])('rejects a place that %s', (problem, options) => {
  expect(() => new TmpfsFolder({ parent: temporaryParent(), ...options }).prepare()).toThrow(problem);
});

it('rejects a symbolic link', () => {
  const parent = temporaryParent();
  const folder = new TmpfsFolder({ parent });
  mkdirSync(join(parent, 'target'), { mode: 0o700 });
  symlinkSync(join(parent, 'target'), folder.path);
  expect(() => folder.prepare()).toThrow('is not a folder');
});

it('stops using a folder that other users can access', () => {
  const folder = prepared();
  folder.append('file', 'one');
  folder.append('file', 'two');
  expect([folder.read('file'), folder.read('missing')]).toEqual(['onetwo', undefined]);
  chmodSync(folder.path, 0o770);
  const uses = [
    () => folder.prepare(),
    () => folder.entries(),
    () => folder.read('file'),
    () => folder.append('file', ''),
  ];
  for (const use of uses) expect(use).toThrow('is accessible to other users');
});
