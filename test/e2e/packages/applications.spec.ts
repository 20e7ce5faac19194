// @slow
import { CenterClient } from '@conclave/center-api';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { runCli } from '../../behavior/run-cli.js';
import { MemberProcess } from '../../members/member-process.js';
import { preload } from './adoption-fixture.js';
import { Command } from './command.js';
import { compile, compilerOf, nativeCompiler } from './compilers.js';
import { applications, install } from './new-applications.js';
import { PackedPackages } from './packed-packages.js';
import { sampleErrors } from './page-samples.js';

const chosen = applications.filter(({ nest }) => nest !== undefined || process.env['CONCLAVE_FULL'] === '1');

const embeddedMember = `
  import('@conclave/server/embed')
    .then(({ startEmbedded }) => startEmbedded({ port: 0 }))
    .then(({ endpoint }) => console.log('Listening on', endpoint));
  process.stdin.resume();`;

describe('new applications outside of the repository', { timeout: 600_000 }, () => {
  let packed: PackedPackages;
  let member: MemberProcess;

  beforeAll(async () => {
    packed = PackedPackages.create();
    member = await MemberProcess.create('conclave');
    await member.startWithCenter();
  });
  afterAll(async () => {
    await member.remove();
    packed.remove();
  });

  /** Removes a live variable's key, and stops the application while its jobs run. */
  async function runPeerApplication(app: string, folder: string, env: NodeJS.ProcessEnv): Promise<void> {
    const center = new CenterClient({ url: member.url, author: { kind: 'program', name: 'test' } });
    const namespace = { env: 'dev', app, namespace: 'env' };
    const release = () => center.release({ env: 'dev', documents: [{ app, namespace: 'env' }] });
    const { code, stderr } = await runCli(['config', 'set', `${app}/env`, 'PAGE_SIZE=50', '--create'], {
      environment: { CONCLAVE_CENTER_URL: member.url },
    });
    expect(code, stderr).toBe(0);
    await release();
    const files = { '.env.example': 'PAGE_SIZE=', '.env.local': 'PAGE_SIZE=20', '.env': 'PAGE_SIZE=10' };
    for (const [name, line] of Object.entries(files)) writeFileSync(join(folder, name), `${line}\n`);

    const running = new Command(['node', ...preload, 'dist/peer-application.js'], folder, {
      ...env,
      CONCLAVE_URL: `conclave://${member.address}?app=${app}&env=dev&scope=app`,
      CONCLAVE_START_TIMEOUT: '60s',
    });
    await running.prints(
      /health is ok/,
      /PAGE_SIZE is 50/,
      /@LeaderCron runs/,
      /@CronOnce runs/,
      /@Cron runs/,
    );
    await center.editDraft(namespace, { remove: ['PAGE_SIZE'] });
    await release();
    await running.prints(/PAGE_SIZE is 20/);
    expect(running.stdout).not.toMatch(/PAGE_SIZE is (undefined|10)/);

    expect(await running.stop(), running.output).toBeOneOf([0, 'SIGTERM']);
    await running.prints(/@LeaderCron has stopped/, /@CronOnce has stopped/, /@Cron has stopped/);
    expect(running.output).not.toMatch(/private-part-changed|did not finish/);
  }

  it.for(chosen)('install, type-check, test and run: $name', async (application) => {
    const { nest, compilerOptions, test } = application;
    const folder = install(application, packed);
    const env = { PATH: `${folder}/node_modules/.bin:${process.env['PATH']}`, HOME: folder, TMPDIR: folder };

    expect(compile(folder, { compilerOptions, include: ['src'] }, compilerOf(folder))).toBe('');
    // TypeScript 7 lacks the module resolution of Nest 10.
    if (nest) expect(sampleErrors(folder, nest, nest === 10 ? compilerOf(folder) : nativeCompiler)).toBe('');
    if (test) await new Command(test, folder, env).exits(0);

    const CONCLAVE_ENDPOINTS = await new Command(['node', '--eval', embeddedMember], folder, env).url();
    const running = new Command(['node', 'dist/main.js'], folder, { ...env, CONCLAVE_ENDPOINTS });
    if (nest) await running.prints(/paid invoice/, /invoices paid/, /retries: /);
    else await running.prints(/paid up to/, /leads, term/, /report: /);
    // After its shutdown, Nest raises the signal again.
    expect(await running.stop(), running.output).toBeOneOf(nest ? [0, 'SIGTERM'] : [0]);

    if (nest) await runPeerApplication(application.name, folder, env);
  });
});
