import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, mkdirSync, mkdtempSync, readdirSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { CenterClient } from '@conclave/center-api';
import { repositoryRoot } from '../../members/member-process.js';

/** The Nest CLI writes to apps/server/dist, which other tests use, so it runs in a copy without that folder. */
function copyCheckout(folder: string): void {
  const filter = (path: string): boolean => path !== join(repositoryRoot, 'apps/server/dist');
  for (const path of [
    'apps/server',
    'apps/center',
    'apps/console/dist/site',
    'libs',
    'bin',
    'package.json',
    'nest-cli.json',
    'tsconfig.base.json',
  ]) {
    cpSync(join(repositoryRoot, path), join(folder, path), { recursive: true, filter });
  }
  mkdirSync(join(folder, 'node_modules'));
  for (const name of readdirSync(join(repositoryRoot, 'node_modules'))) {
    const [from, to] = [join(repositoryRoot, 'node_modules', name), join(folder, 'node_modules', name)];
    // The links to the workspaces are relative, so they point into the copy.
    if (name === '@conclave') cpSync(from, to, { recursive: true, verbatimSymlinks: true });
    else symlinkSync(from, to);
  }
}

it.skipIf(process.env['CONCLAVE_FULL'] !== '1')(
  'nest start builds the server and runs a member with its config center',
  { timeout: 300_000 },
  async () => {
    const folder = mkdtempSync(join(tmpdir(), 'conclave-nest-'));
    onTestFinished(() => rmSync(folder, { recursive: true, force: true, maxRetries: 5 }));
    copyCheckout(folder);
    const flags = ['listen-client', 'advertise-client', 'listen-peer'].map(
      (name) => `--${name}-urls=http://127.0.0.1:0`,
    );
    const args = ['node_modules/@nestjs/cli/bin/nest.js', 'start', '--', ...flags];
    const nest = spawn(process.execPath, args, { cwd: folder, detached: true });
    const closed = once(nest, 'close');
    onTestFinished(async () => {
      if (nest.exitCode === null) process.kill(-nest.pid!, 'SIGKILL');
      await closed;
    });
    let output = '';
    for (const stream of [nest.stdout, nest.stderr]) stream.on('data', (chunk) => (output += String(chunk)));
    const listening = /http:\/\/127\.0\.0\.1:[1-9]\d*(?=\/console)/;
    await vi.waitUntil(() => listening.test(output) || nest.exitCode !== null, { timeout: 240_000 });
    expect(output).toMatch(listening);
    const center = new CenterClient({
      url: listening.exec(output)?.[0] ?? '',
      author: { kind: 'program', name: 'test' },
    });
    expect(await center.instances('dev')).toEqual([]);
  },
);
