// @slow
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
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

  beforeAll(() => void (packed = PackedPackages.create()));
  afterAll(() => packed.remove());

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
  });
});
