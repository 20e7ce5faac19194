import { CenterClient } from '@conclave/center-api';
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { codeWith, readPage } from '../../docs/markdown.js';
import { type Sample, samplesIn, useSamples } from '../../docs/samples.js';
import { freePorts } from '../../members/member-process.js';
import { javaScriptOf } from '../sdk/page-program.js';
import { Command } from './command.js';
import { PackedPackages } from './packed-packages.js';

const page = 'docs/getting-started/quickstart.md';
const samples = await useSamples('quickstart');

/** What `nest new` writes, with the page's change. It uses Fastify, because the checkout has no Express adapter. */
const nestMain = `
  import { NestFactory } from '@nestjs/core';
  import { FastifyAdapter } from '@nestjs/platform-fastify';
  import { AppModule } from './app.module.mjs';

  const app = await NestFactory.create(AppModule, new FastifyAdapter());
  app.enableShutdownHooks();
  await app.listen(process.env.PORT, '127.0.0.1');
  console.log('Listening on', await app.getUrl());
`;

interface Ports {
  readonly client: number;
  readonly peer: number;
  readonly application: number;
}

/** The reader's terminals: runs commands in one folder, on free ports, and collects their output. */
class Terminals {
  readonly url: string;
  private readonly commands: Command[] = [];
  private service: Command | undefined;
  /** The `export` in the service's terminal. */
  private serviceExport = '';
  /** The `export` in the terminal of the other commands, which stays in effect until an `unset`. */
  private exported = '';

  constructor(
    private readonly folder: string,
    private readonly ports: Ports,
  ) {
    this.url = `http://127.0.0.1:${ports.client}`;
  }

  get output(): string {
    return this.commands.map(({ output }) => output).join('\n');
  }

  save({ code, language }: Sample): void {
    const name = code.slice('// '.length, code.indexOf('\n')).replace(/\.ts$/, '.mjs');
    writeFileSync(join(this.folder, name), language === 'ts' ? javaScriptOf(code) : code);
  }

  async run(code: string): Promise<void> {
    const exported = /^export .*/.exec(code)?.[0];
    if (code === 'npx conclave server') {
      const peerUrl = `http://127.0.0.1:${this.ports.peer}`;
      const urls = `--listen-client-urls=${this.url} --advertise-client-urls=${this.url} --listen-peer-urls=${peerUrl}`;
      this.start(`exec ${code} ${urls}`);
    } else if (code.endsWith('node service.mjs')) {
      this.serviceExport = exported!;
      this.service = this.start(code.replace('node ', 'exec node '));
      await this.reported(this.service);
    } else if (code === 'npm start') {
      this.service!.signal('SIGINT');
      await this.service!.exits(0);
      const application = this.start(`${this.serviceExport}\nexec node main.mjs`);
      await application.url();
      await this.reported(application);
    } else {
      await this.start(`${this.exported}\n${code}`).exits(code.includes('retry.max=99') ? 5 : 0);
      this.exported = code.includes('unset CONCLAVE_URL') ? '' : (exported ?? this.exported);
    }
  }

  /** A reader is slower than the first report of an instance, which a release counts and checks with. */
  private async reported({ pid }: Command): Promise<void> {
    const center = new CenterClient({ url: this.url, author: { kind: 'program', name: 'test' } });
    const isReported = async (): Promise<boolean> =>
      (await center.instances('dev', 'shop')).some(
        ({ instance, namespaces, phase }) => instance.endsWith(`-${pid}`) && namespaces.length > 0 && !phase,
      );
    await expect.poll(isReported, { timeout: 60_000 }).toBe(true);
  }

  private start(code: string): Command {
    const script = code
      .replaceAll('npx conclave', 'node_modules/@conclave/server/bin/conclave')
      .replaceAll(':2379?', `:${this.ports.client}?`)
      .replaceAll(':3000/', `:${this.ports.application}/`);
    // `CONCLAVE_CENTER_URL` replaces the CLI's default address, which `CONCLAVE_URL` disables.
    const hasDefaultAddress = !code.includes('conclave server') && !code.includes('export CONCLAVE_URL');
    const command = new Command(['sh', '-ec', script], this.folder, {
      PATH: process.env['PATH'],
      PORT: String(this.ports.application),
      XDG_CACHE_HOME: this.folder,
      ...(hasDefaultAddress && { CONCLAVE_CENTER_URL: this.url }),
    });
    this.commands.push(command);
    return command;
  }
}

/** The packages that an `npm install` of the page names after its tarballs. */
async function dependenciesOf(text: string): Promise<string[]> {
  return (await codeWith(page, text)).split('.tgz ').at(-1)!.split(' ');
}

it('runs the quickstart with the packed packages and gets its output', { timeout: 300_000 }, async () => {
  // `npm install` needs a registry, so the test links the packages that it names, Nest, and the server's native libraries.
  const dependencies = [...(await dependenciesOf('npm init')), ...(await dependenciesOf('@nestjs/cli'))];
  const packed = PackedPackages.create();
  onTestFinished(() => packed.remove());
  const others = ['@nestjs', 'reflect-metadata', '@lmdb', 'libsql'];
  const folder = packed.projectWith('quickstart', ...dependencies, ...others);
  writeFileSync(join(folder, 'main.mjs'), nestMain);
  const [client, peer, application] = await freePorts(3);
  const terminals = new Terminals(folder, { client, peer, application });

  const steps = new Set(samples.takeAll().map(({ location }) => location));
  const shown: string[] = [];
  for (const block of await samplesIn(page, readPage(page))) {
    if (block.language === 'text') {
      for (const line of block.code.replaceAll(' …', '').split('\n')) {
        shown.push(line);
        // After the rollback, the service prints a line that it has printed before.
        const times = shown.filter((each) => each === line).length;
        const printed = (): number => terminals.output.split(line).length - 1;
        await expect.poll(printed, { timeout: 60_000, message: line }).toBeGreaterThanOrEqual(times);
      }
    } else if (steps.has(block.location)) {
      if (block.language === 'sh') await terminals.run(block.code);
      else terminals.save(block);
    }
  }

  expect(terminals.output.match(/^elected leader$/gm)).toHaveLength(2);
  expect(existsSync(join(folder, 'default.etcd'))).toBe(true);
  for (const path of ['/console/', '/console/sdk/client.tgz']) {
    expect((await fetch(`${terminals.url}${path}`, { method: 'HEAD' })).status, path).toBe(200);
  }
});
