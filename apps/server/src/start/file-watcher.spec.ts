import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { FileWatcher } from './file-watcher.js';

async function watched() {
  const folder = mkdtempSync(join(tmpdir(), 'conclave-watcher-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const [cert, key] = [join(folder, 'cert'), join(folder, 'key')];
  for (const path of [cert, key]) writeFileSync(path, 'old');
  const state = { loads: 0, isUsable: true, isCancelled: false };
  let due = (): void => undefined;
  let scheduled = (): void => undefined;
  const watcher = await FileWatcher.open([cert, key], {
    after(_delayMs, callback) {
      due = callback;
      scheduled();
      return { cancel: () => void (state.isCancelled = true) };
    },
  });
  watcher.start(() => {
    state.loads += 1;
    return Promise.resolve(state.isUsable);
  });
  /** Returns the number of loads so far. */
  const poll = async (times = 1): Promise<number> => {
    for (let left = times; left > 0; left--) {
      await new Promise<void>((resolve) => {
        scheduled = resolve;
        due();
      });
    }
    return state.loads;
  };
  return { cert, key, state, poll, watcher };
}

it('loads files once, after they have stopped changing', async () => {
  const { cert, key, poll, watcher, state } = await watched();
  expect(await poll(3)).toBe(0);
  writeFileSync(cert, 'new');
  expect(await poll()).toBe(0);
  writeFileSync(key, 'new');
  expect(await poll()).toBe(0);
  expect(await poll()).toBe(1);
  expect(await poll(40)).toBe(1);
  watcher.stop();
  expect(state.isCancelled).toBe(true);
});

it('retries unusable files at a slower rate, and promptly after the next change', async () => {
  const { key, state, poll } = await watched();
  state.isUsable = false;
  rmSync(key);
  expect(await poll(2)).toBe(1);
  expect(await poll(29)).toBe(1);
  expect(await poll()).toBe(2);
  state.isUsable = true;
  writeFileSync(key, 'old');
  expect(await poll(2)).toBe(3);
  expect(await poll(40)).toBe(3);
});
