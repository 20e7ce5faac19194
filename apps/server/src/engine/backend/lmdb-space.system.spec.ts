import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { rm } from 'node:fs/promises';
import { createInterface } from 'node:readline';
import { text } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';
import { workerUrl } from '../platform/worker-url.js';
import { startLmdb, temporaryDirectory } from './lmdb-backend.fixture.js';

/** A limit on the file size simulates a full disk: both shorten a write and then refuse the next ones. */
const canLimit = process.platform === 'linux' && spawnSync('prlimit', ['--version']).status === 0;

// The first limit would shorten a write. The second would fail every write, which is LMDB's unsafe path.
it.skipIf(!canLimit).each([3_000_000, 8192])(
  'waits while the disk is full, loses nothing, and continues when there is space (limit %i)',
  async (limitBytes) => {
    const directory = await temporaryDirectory();
    try {
      await (await startLmdb(directory)).close();
      const program = fileURLToPath(workerUrl(import.meta.url, './lmdb-space.fixture.js'));
      const limit = `--fsize=${limitBytes}:unlimited`;
      const child = spawn('prlimit', [limit, process.execPath, program, directory], {
        stdio: ['ignore', 'pipe', 'pipe'],
      });
      const ended = once(child, 'exit');
      const stderr = text(child.stderr);
      const lines: string[] = [];
      for await (const line of createInterface({ input: child.stdout })) {
        lines.push(line);
        if (lines.length === 1) execFileSync('prlimit', ['--pid', String(child.pid), '--fsize=unlimited']);
      }
      expect((await ended)[0]).toBe(0);
      // LMDB prints this just before it formats the message that can overflow.
      expect(await stderr).not.toContain('Write error');
      expect(lines).toEqual(['no space, nothing lost', 'durable 40']);
      const backend = await startLmdb(directory);
      expect(backend.applied.index).toBe(40);
      expect(backend.count('head', '', undefined)).toBe(40);
      for (let index = 1; index <= 40; index++)
        expect(backend.get('head', `key ${index}`)?.[199_999]).toBe(index);
      await backend.close();
    } finally {
      await rm(directory, { recursive: true });
    }
  },
);
