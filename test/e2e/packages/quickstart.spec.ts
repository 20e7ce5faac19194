import { execFile } from 'node:child_process';
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, it, onTestFinished } from 'vitest';
import { codeBlocks, textOf } from '../../docs/markdown.js';
import { freePorts } from '../../members/member-process.js';
import { RunningCommand } from '../server/running-command.js';
import { PackedPackages } from './packed-packages.js';

/** The reader's terminals: runs commands in one folder, on free ports, and collects their output. */
class Terminals {
  private readonly running: RunningCommand[] = [];
  private printed = '';

  constructor(
    private readonly folder: string,
    private readonly url: string,
    private readonly peerUrl: string,
  ) {}

  get output(): string {
    return [this.printed, ...this.running.map(({ output }) => output)].join('\n');
  }

  save(code: string): void {
    const name = code.slice('// '.length, code.indexOf('\n'));
    writeFileSync(join(this.folder, name), code.replace('127.0.0.1:2379', new URL(this.url).host));
  }

  async run(commands: string): Promise<void> {
    const urls = `--listen-client-urls=${this.url} --advertise-client-urls=${this.url} --listen-peer-urls=${this.peerUrl}`;
    const script = commands
      .replace('conclave server', `conclave server ${urls}`)
      .replaceAll('npx conclave', 'node_modules/@conclave/server/bin/conclave');
    const env = { PATH: process.env['PATH'], XDG_CACHE_HOME: this.folder };
    if (['npx conclave server', 'node service.mjs'].includes(commands)) {
      this.running.unshift(new RunningCommand('sh', ['-ec', `cd "$0"; exec ${script}`, this.folder], env));
      return;
    }
    const options = { cwd: this.folder, env: { ...env, CONCLAVE_CENTER_URL: this.url } };
    this.printed += (await promisify(execFile)('sh', ['-ec', script], options)).stdout;
  }

  async close(): Promise<void> {
    for (const command of this.running) await command.stop();
  }
}

it('runs the quickstart with the packed packages and gets its output', { timeout: 300_000 }, async () => {
  const [, install, ...steps] = await codeBlocks('docs/getting-started/quickstart.md');
  // `npm install` needs a registry, so the test links the packages that it names, and the server's native libraries.
  const dependencies = textOf(install!).split('.tgz ').at(-1)!.split(' ');
  const packed = PackedPackages.create();
  onTestFinished(() => packed.remove());
  const folder = packed.projectWith('quickstart', ...dependencies, '@lmdb', 'libsql');
  const [url, peerUrl] = (await freePorts(2)).map((port) => `http://127.0.0.1:${port}`);
  const terminals = new Terminals(folder, url!, peerUrl!);
  onTestFinished(() => terminals.close());

  for (const step of steps) {
    const text = textOf(step);
    if (step.lang === 'js') terminals.save(text);
    else if (step.lang === 'sh') await terminals.run(text);
    else {
      for (const line of text.split('\n'))
        await expect.poll(() => terminals.output, { timeout: 60_000 }).toContain(line);
    }
  }

  expect(terminals.output.match(/^elected leader$/gm)).toHaveLength(2);
  expect(existsSync(join(folder, 'default.etcd'))).toBe(true);
  for (const path of ['/console/', '/console/sdk/client.tgz']) {
    expect((await fetch(`${url}${path}`, { method: 'HEAD' })).status, path).toBe(200);
  }
});
