import { execFileSync } from 'node:child_process';
import { cpSync, existsSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import ts from 'typescript';
import { afterEach, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { CenterClient } from '@conclave/center-api';
import { useSamples } from '../../docs/samples.js';
import { sdkInstallation } from '../../docs/sdk-installation.js';
import { repositoryRoot } from '../../members/member-process.js';
import { browserPath, openBrowser, openPage } from '../center/browser.js';
import { buildStage, environmentOf, imageCommand, imageStage, textsOf } from '../docker/dockerfile.js';
import { type Container, LocalContainers, readyLine } from '../docker/local-containers.js';
import { PackedPackages } from './packed-packages.js';
import { copyPackages, unpack } from './sandbox.js';

const samples = await useSamples('git-installation');
const isFull = process.env['CONCLAVE_FULL'] === '1';
const host = 'member';
const mounts = { '/var/lib/conclave': 'data' };
const nestPackages = [
  '@nestjs/common',
  '@nestjs/core',
  'class-transformer',
  'class-validator',
  'reflect-metadata',
  'rxjs',
];

const nestService = `
  import 'reflect-metadata';
  import { ConclaveModule, ConfigClass, ConfigKey, InjectConfig } from '@conclave/client/nest';
  import { Injectable, Module } from '@nestjs/common';
  import { NestFactory } from '@nestjs/core';

  @ConfigClass({ namespace: 'billing' })
  class BillingConfig {
    @ConfigKey('currency') currency!: string;
  }

  @Injectable()
  class Billing {
    constructor(@InjectConfig(BillingConfig) config: any) {
      config.select((value: BillingConfig) => value.currency).subscribe((name: string) => console.log('pays in', name));
    }
  }

  const connection = ConclaveModule.forRoot({ endpoints: [process.argv[2]], app: 'shop', env: 'dev' });
  @Module({ imports: [connection, ConclaveModule.forFeature([BillingConfig])], providers: [Billing] })
  class AppModule {}

  await NestFactory.createApplicationContext(AppModule);
`;

let containers: LocalContainers;

beforeEach(async () => {
  containers = new LocalContainers();
  await containers.addHosts([host]);
});

afterEach(() => containers.sandbox.remove());

function shell(script: string, cwd: string, env: NodeJS.ProcessEnv = {}): Promise<string> {
  const own = { HOME: containers.sandbox.writable('home'), SCARF_ANALYTICS: 'false' };
  return containers.sandbox.run({ command: ['sh', '-ec', script], cwd, env: { ...own, ...env } });
}

async function installSdkWithNpm(origin: string, project: string): Promise<void> {
  await shell(`npm init -y\n${await sdkInstallation(origin)} ${nestPackages.join(' ')}`, project);
}

async function installSdkOffline(origin: string, project: string): Promise<void> {
  const tarball = join(project, 'client.tgz');
  const response = await fetch(`${origin}/console/sdk/client.tgz`);
  writeFileSync(tarball, Buffer.from(await response.arrayBuffer()));
  unpack(tarball, join(project, 'node_modules/@conclave/client'));
  copyPackages(nestPackages, project);
}

/** Releases a value, receives it in a Nest service, finds it by search, and opens the console. */
async function expectWorkingProduct(
  conclave: readonly string[],
  server: readonly string[],
  installSdk: typeof installSdkOffline,
): Promise<void> {
  const url = `http://${containers.address(host, 2379)}`;
  const peer = ['--listen-peer-urls=http://0.0.0.0:2380'];
  const member: Container = { host, command: [...server, ...imageCommand('CMD'), ...peer], mounts };
  const running = containers.start(member);
  await running.says(readyLine);
  const config = (...words: string[]) =>
    containers.run({ host, command: [...conclave, 'config', ...words, `--center=${url}`], mounts: {} });
  await config('set', 'shop/billing', 'currency=doubloons', '--create');
  await config('release', 'shop/billing');

  const project = containers.sandbox.writable('service');
  await installSdk(url, project);
  const compilerOptions = {
    target: ts.ScriptTarget.ES2022,
    experimentalDecorators: true,
    emitDecoratorMetadata: true,
  };
  writeFileSync(join(project, 'main.mjs'), ts.transpileModule(nestService, { compilerOptions }).outputText);
  const command = ['node', 'main.mjs', url];
  await containers.sandbox.start({ command, cwd: project, env: { HOME: project } }).says('pays in doubloons');

  const center = new CenterClient({ url });
  await expect
    .poll(() => center.search({ text: 'doubloons' }))
    .toMatchObject({ found: [{ kind: 'value', app: 'shop', path: 'currency' }] });

  const browser = await openBrowser();
  onTestFinished(() => browser.close());
  const errors: string[] = [];
  const page = await openPage(browser, 'tester', errors);
  await page.goto(`${url}/console/`);
  await page
    .getByRole('link', { name: /billing/ })
    .first()
    .click();
  await page.getByText('doubloons').first().waitFor();
  expect(errors).toEqual([]);
}

/** Installs into a new project, which is also where commands run, and then again from its lock file. */
async function expectWorkingDependency(install: string): Promise<void> {
  const project = containers.sandbox.writable('opt/conclave');
  await shell(`echo '{}' >package.json\n${install}\nnpm ci`, project);
  const installed = readFileSync(join(project, 'package-lock.json'), 'utf8');
  expect(installed).not.toMatch(/hasInstallScript|node_modules\/@scarf/);
  const conclave = 'node_modules/.bin/conclave';
  await expectWorkingProduct([conclave], [conclave, 'server'], installSdkWithNpm);
}

/** Copies the files that Git does not ignore, including uncommitted ones. */
function copyCheckout(folder: string, isCopied: (path: string) => boolean = () => true): void {
  const list = ['ls-files', '-z', '--cached', '--others', '--exclude-standard'];
  for (const path of execFileSync('git', list, { cwd: repositoryRoot, encoding: 'utf8' }).split('\0')) {
    const source = join(repositoryRoot, path);
    if (path !== '' && existsSync(source) && isCopied(path)) cpSync(source, join(folder, path));
  }
}

describe.skipIf(browserPath === undefined)(
  'a non-root user outside the checkout gets the whole product',
  () => {
    it('from the unpacked tarball and its declared dependencies', async () => {
      containers.sandbox.installServer(containers.image);
      await expectWorkingProduct(['conclave'], imageCommand('ENTRYPOINT'), installSdkOffline);
    });

    // These download dependencies, and use the npm on `PATH`. The image is built from scratch once, and the Git URL twice.
    describe.runIf(isFull)('with npm', { timeout: 2_400_000 }, () => {
      it('from the tarball', async () => {
        const packed = PackedPackages.create();
        onTestFinished(() => packed.remove());
        const tarball = join(containers.sandbox.root, 'server.tgz');
        cpSync(packed.tarball('server'), tarball);
        await expectWorkingDependency(`npm install '${tarball}'`);
      });

      it('from a Git URL', async () => {
        copyCheckout(join(containers.sandbox.root, 'repository'));
        const repository = containers.sandbox.writable('repository');
        const commit = 'git -c user.name=test -c user.email=test@example.com commit -qm test';
        await shell(`git init -q && git add -A && ${commit}`, repository);
        const install = samples.take('git+file:').code;
        await expectWorkingDependency(install.replace('/path/to/conclave', repository));
      });

      it("from the Dockerfile's steps", async () => {
        const ignoreRules = readFileSync(join(repositoryRoot, '.dockerignore'), 'utf8').split('\n');
        copyCheckout(join(containers.sandbox.root, 'context'), (path) =>
          ignoreRules.includes(`!${path.split('/')[0]}`),
        );
        const context = containers.sandbox.writable('context');
        const prefix = containers.sandbox.writable('build-stage');
        for (const step of textsOf(buildStage, 'RUN'))
          await shell(step.replaceAll('/opt/conclave', prefix), context, environmentOf(buildStage));

        const packs = join(context, 'dist/packages');
        const writeTimes = () => readdirSync(packs).map((name) => statSync(join(packs, name)).mtimeMs);
        const built = writeTimes();
        await shell('npm run prepare', context);
        expect(writeTimes(), 'a second prepare builds nothing').toEqual(built);

        expect(textsOf(imageStage, 'COPY')).toEqual(['--from=build /opt/conclave /opt/conclave']);
        mkdirSync(containers.image, { recursive: true });
        cpSync(prefix, containers.image, { recursive: true, verbatimSymlinks: true });
        await shell('rm -rf context/* build-stage/*', containers.sandbox.root);
        await expectWorkingProduct(['conclave'], imageCommand('ENTRYPOINT'), installSdkWithNpm);
      });
    });
  },
);
