import { CenterClient } from '@conclave/center-api';
import { cpSync, mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { linkFolder } from '../../members/locked-packages.js';
import { repositoryRoot } from '../../members/member-process.js';
import { Command } from './command.js';

/** The Nest CLI writes to apps/server/dist, which other tests use, so it runs in a copy without that folder. */
function copyCheckout(folder: string): void {
  const filter = (path: string): boolean => path !== join(repositoryRoot, 'apps/server/dist');
  for (const path of ['apps/server', 'package.json', 'nest-cli.json', 'tsconfig.base.json'])
    cpSync(join(repositoryRoot, path), join(folder, path), { recursive: true, filter });
  // The links to the workspaces are relative, so they point into the copy.
  for (const path of ['apps/center', 'apps/console/dist/site', 'libs', 'bin', 'node_modules/@conclave'])
    linkFolder(join(repositoryRoot, path), join(folder, path));
  for (const name of readdirSync(join(repositoryRoot, 'node_modules')))
    if (name !== '@conclave')
      symlinkSync(join(repositoryRoot, 'node_modules', name), join(folder, 'node_modules', name));
}

/** The build has checked the same types with TypeScript 7. The Nest CLI's compiler needs a minute for that. */
function skipTypeCheck(path: string): void {
  const config = JSON.parse(readFileSync(path, 'utf8')) as { compilerOptions: object };
  const onlyCode = { noCheck: true, composite: false, declaration: false, sourceMap: false };
  const compilerOptions = { ...config.compilerOptions, ...onlyCode };
  writeFileSync(path, JSON.stringify({ ...config, compilerOptions, exclude: ['**/*.spec.ts'] }));
}

it(
  'nest start builds the server and runs a member with its config center',
  { timeout: 600_000 },
  async () => {
    const folder = mkdtempSync(join(tmpdir(), 'conclave-nest-'));
    onTestFinished(() => rmSync(folder, { recursive: true, force: true, maxRetries: 5 }));
    copyCheckout(folder);
    if (process.env['CONCLAVE_FULL'] !== '1') skipTypeCheck(join(folder, 'apps/server/tsconfig.json'));
    const flags = ['listen-client', 'advertise-client', 'listen-peer'].map(
      (name) => `--${name}-urls=http://127.0.0.1:0`,
    );
    const cli = [process.execPath, '--max-semi-space-size=64', 'node_modules/@nestjs/cli/bin/nest.js'];
    const nest = new Command([...cli, 'start', '--', ...flags], folder, {
      ...process.env,
    });
    const listening = /http:\/\/127\.0\.0\.1:[1-9]\d*(?=\/console)/;
    await vi.waitUntil(() => listening.test(nest.output) || nest.hasEnded, { timeout: 480_000 });
    expect(nest.output).toMatch(listening);
    const center = new CenterClient({ url: listening.exec(nest.output)![0] });
    // The first request starts the config center.
    await expect.poll(() => center.instances('dev'), { timeout: 120_000 }).toEqual([]);
  },
);
