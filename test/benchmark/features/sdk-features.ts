import { type ChildProcess, execFile, fork } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { median } from '../rounds.js';
import { releaseEdit } from './api-features.js';
import { type Feature, type Probe, type Round, type Setting } from './feature.js';
import { type ApplicationOrder, type ApplicationRequest } from './measured-application.js';
import { numbered, usual } from './site-content.js';
import { env, projectEnvironment, type Site, type Subject } from './site.js';

const responseTimeoutMs = 120_000;
const startsPerRound = 3;

/** The process of `measured-application.ts`. */
class Application {
  /** The CPU time of its event loop from the creation of the Nest application until it has its configuration. */
  startMs = Number.NaN;

  private constructor(private readonly child: ChildProcess) {}

  static async start(site: Site, { id, path, tree }: Subject, hasSdk = true): Promise<Application> {
    const cwd = site.createProject();
    const options = { cwd, env: projectEnvironment(cwd), execPath: site.options.node, execArgv: [] };
    const application = new Application(fork(join(import.meta.dirname, 'measured-application.js'), options));
    const endpoint = hasSdk ? site.member.address : undefined;
    const { packedSdk } = site.options.build;
    application.startMs = await application.send({
      ...id,
      packedSdk,
      path,
      endpoint,
      tree: hasSdk ? {} : tree,
    });
    return application;
  }

  async send(message: ApplicationOrder | ApplicationRequest): Promise<number> {
    this.child.send(message);
    const [figure] = await once(this.child, 'message', { signal: AbortSignal.timeout(responseTimeoutMs) });
    return figure as number;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (!this.child.connected) return;
    this.child.disconnect();
    await once(this.child, 'exit');
  }
}

/** From a release's preflight check until the instance has reported it. */
export function applying(usualKeys: number): Probe {
  return async ({ site, resources }) => {
    const subject = await site.createSubject(site.generate(usualKeys));
    const application = resources.use(await Application.start(site, subject));
    return async () => {
      const before = await application.send({ kind: 'event-loop' });
      const value = await releaseEdit(site, subject);
      return (await application.send({ kind: 'event-loop', value })) - before;
    };
  };
}

function requesting(kind: 'get' | 'lock', hasSdk = true): Probe {
  return async ({ site, resources }) => {
    const subject = await site.createSubject(site.generate(usual.keys));
    const application = resources.use(await Application.start(site, subject, hasSdk));
    return () => application.send({ kind });
  };
}

/** The CPU time of a process until its own code runs, with 30 variables from Conclave or from a `.env` file. */
export function preloading(module: '@conclave/client/register' | 'dotenv/config'): Probe {
  return async ({ site }) => {
    const names = numbered('VARIABLE', site.count(30)).map((name) => name.replace('-', '_'));
    const content = names.map((name) => `${name}=${site.options.seed}\n`).join('');
    const { id } = await site.createSubject({ ...site.generate(1), format: 'properties', content });
    const cwd = site.createProject();
    const url = `conclave://${site.member.address}?env=${env}&app=${id.app}&namespaces=${id.app}/${id.namespace}`;
    writeFileSync(join(cwd, module === 'dotenv/config' ? '.env' : '.env.example'), content);
    writeFileSync(
      join(cwd, 'main.cjs'),
      `const { user, system } = process.cpuUsage();
      require('node:assert').ok(process.env.${names[0]}, 'the variables are not set');
      require('node:fs').writeSync(1, '\\n' + (user + system) / 1000);`,
    );
    const options = { cwd, env: { ...projectEnvironment(cwd), CONCLAVE_URL: url } };
    return async () => {
      const starts: number[] = [];
      while (starts.length < startsPerRound) {
        const { stdout } = await promisify(execFile)(
          site.options.node,
          ['--import', module, 'main.cjs'],
          options,
        );
        starts.push(Number(stdout.split('\n').at(-1)));
      }
      return median(starts);
    };
  };
}

async function starting({ site }: Setting): Promise<Round> {
  const subject = await site.createSubject(site.generate(usual.keys));
  return async () => {
    await using application = await Application.start(site, subject);
    return application.startMs;
  };
}

export const configServiceGet = {
  unit: 'ns',
  probe: requesting('get'),
  baseline: { name: 'plain Nest', probe: requesting('get', false) },
};

export const sdkFeatures: readonly Feature[] = [
  { name: 'SDK: start a Nest application', probe: starting },
  { name: 'SDK: apply one changed key', probe: applying(usual.keys) },
  { name: 'SDK: ConfigService.get', ...configServiceGet },
  { name: 'SDK: acquire and release a lock', probe: requesting('lock') },
  { name: 'SDK: preload', probe: preloading('@conclave/client/register') },
];
