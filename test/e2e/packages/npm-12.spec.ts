// @slow
import { execFile } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { useSamples } from '../../docs/samples.js';
import { MemberProcess, repositoryRoot } from '../../members/member-process.js';
import { releaseEnvironment } from '../../members/released-program.js';
import { npmInstall } from './new-applications.js';
import { packsFolder } from './packed-packages.js';
import { takeCopies } from './sample-copies.js';

const samples = await useSamples('installation');

const worker = `
  import { createClient } from '@conclave/client';
  import { firstValueFrom } from 'rxjs';

  const client = createClient({ endpoints: [process.argv[2]], scope: 'app', config: { app: 'shop', env: 'dev', cache: false } });
  const { values } = await firstValueFrom(client.config.current$('billing'));
  console.log('pays in', values.get('currency'));
  await client.locks.mutex('invoices').run(async (lock) => console.log('holds the lock:', lock.isHeld()));
  const leadership = await client.elections.election('reports').campaign();
  console.log('leads:', leadership.isHeld());
  await client.close();
`;

let root: string;

/** Runs commands as in a terminal whose `npm` is version 12, without the variables of the npm that runs the tests. */
async function shell(script: string, cwd: string): Promise<string> {
  const inherited = Object.entries(process.env).filter(([name]) => !name.startsWith('npm_'));
  const env = {
    ...Object.fromEntries(inherited),
    ...releaseEnvironment,
    PATH: [join(root, 'npm/node_modules/.bin'), process.env['PATH']].join(':'),
    PACKAGES: join(root, 'packages'),
    npm_config_audit: 'false',
    npm_config_prefer_offline: 'true',
    // npm 12 otherwise skips a dependency's install script with only a warning.
    npm_config_strict_allow_scripts: 'true',
  };
  return (await promisify(execFile)('sh', ['-ec', script], { cwd, env })).stdout;
}

function newProject(name: string): string {
  const folder = join(root, name);
  mkdirSync(folder);
  writeFileSync(join(folder, 'package.json'), '{}');
  return folder;
}

describe('npm 12', () => {
  beforeAll(() => {
    root = mkdtempSync(join(tmpdir(), 'conclave-npm-12-'));
    npmInstall(newProject('npm'), 'npm@12');
  });
  afterAll(() => rmSync(root, { recursive: true, force: true }));

  it('packs, and installs as the docs say, so that `npm ci` needs no server', async () => {
    expect(await shell('npm --version', root)).toMatch(/^12\./);
    await shell('node scripts/pack.mjs --out="$PACKAGES" client', repositoryRoot);
    // The script runs npm in the same way for the server, which takes much longer to bundle.
    await shell(`cp '${packsFolder(root)}'/conclave-server-*.tgz "$PACKAGES"`, root);

    const server = newProject('server');
    await shell(samples.take('conclave-server-').code, server);
    const member = await MemberProcess.create('conclave');
    onTestFinished(() => member.remove());
    member.program = join(server, 'node_modules/.bin/conclave');
    await member.startWithCenter();
    await shell(`npx conclave config set shop/billing currency=EUR --create --center=${member.url}`, server);
    await shell(`npx conclave config release shop/billing --center=${member.url}`, server);

    const service = newProject('service');
    await shell(takeCopies(samples, 'curl').code.replace('http://127.0.0.1:2379', member.url), service);
    await member.stop();
    // With a URL in the lock file, `npm ci` could still pass here by using npm's cache.
    expect(readFileSync(join(service, 'package-lock.json'), 'utf8')).not.toContain(member.address);
    await shell('npm ci', service);

    await member.start();
    writeFileSync(join(service, 'worker.mjs'), worker);
    expect(await shell(`node worker.mjs ${member.address}`, service)).toBe(
      'pays in EUR\nholds the lock: true\nleads: true\n',
    );
  }, 900_000);
});
