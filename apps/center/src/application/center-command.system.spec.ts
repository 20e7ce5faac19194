import { once } from 'node:events';
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { runCenter } from './center-command.js';

it('deletes its temporary index when it cannot listen', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'conclave-command-'));
  const occupant = createServer((socket) => socket.destroy()).listen(0, '127.0.0.1');
  await once(occupant, 'listening');
  const stderr = vi.spyOn(process.stderr, 'write').mockReturnValue(true);
  vi.stubEnv('TMPDIR', folder);
  onTestFinished(() => {
    process.exitCode = undefined;
    vi.unstubAllEnvs();
    stderr.mockRestore();
    occupant.close();
    rmSync(folder, { recursive: true });
  });
  const address = `127.0.0.1:${(occupant.address() as AddressInfo).port}`;
  await runCenter({ version: '1', endpoints: address, listen: address, releases: '1', auditDays: '1' });
  expect(stderr).toHaveBeenCalledWith(expect.stringContaining('EADDRINUSE'));
  expect(process.exitCode).toBe(1);
  expect(readdirSync(folder)).toEqual([]);
});
