import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { type Environment, ignoreUrl } from './marks.js';
import { type ProcessFacts } from './process-role.js';
import { checkTestMode, isUrlIgnored } from './process-url.js';

const url = 'conclave://127.0.0.1:1?env=prod&app=shop';

const factsOf = (environment: Environment): ProcessFacts => ({
  environment,
  script: '/app/main.js',
  isMainThread: true,
});

describe('the URL of a test', () => {
  it.each<[Environment, boolean]>([
    [{ VITEST: 'true' }, true],
    [{ JEST_WORKER_ID: '1' }, true],
    [{ NODE_TEST_CONTEXT: 'child-v8' }, true],
    [{ VITEST: 'true', CONCLAVE_PRELOAD: 'off' }, true],
    [{ VITEST: 'true', CONCLAVE_PRELOAD: 'off', CONCLAVE_RUN_INSTANCE: '{}' }, true],
    [{ VITEST: 'true', CONCLAVE_PRELOAD: 'on' }, false],
    [{ NODE_ENV: 'test', CONCLAVE_PRELOAD: 'off' }, true],
    [{ NODE_ENV: 'test', CONCLAVE_PRELOAD: 'off', CONCLAVE_RUN_INSTANCE: '{}' }, false],
    [{ NODE_ENV: 'test' }, false],
    [{ CONCLAVE_PRELOAD: 'off' }, false],
  ])('that is inherited with %j is ignored: %s', (variables, expected) => {
    expect(isUrlIgnored(factsOf({ ...variables, CONCLAVE_URL: url }), url)).toBe(expected);
  });

  it('is used if the test has set it, also in a worker of a preloaded runner', () => {
    expect(isUrlIgnored(factsOf({ VITEST: 'true', CONCLAVE_URL: url }), '')).toBe(false);
    const runner: Environment = { CONCLAVE_URL: 'conclave://127.0.0.1:2' };
    ignoreUrl(runner);
    expect(isUrlIgnored(factsOf({ ...runner, VITEST: 'true', CONCLAVE_URL: url }), url)).toBe(false);
  });

  it.each([
    ['.env', true],
    ['.env.local', true],
    ['.env.production.local', true],
    ['.env.test', false],
    ['.env.test.local', false],
  ])('that the application has loaded from %s is ignored: %s', (file, expected) => {
    const [previous, folder] = [process.cwd(), mkdtempSync(join(tmpdir(), 'process-url-'))];
    onTestFinished(() => {
      process.chdir(previous);
      rmSync(folder, { recursive: true });
    });
    writeFileSync(join(folder, file), `CONCLAVE_URL="${url}"`);
    process.chdir(folder);
    expect(isUrlIgnored(factsOf({ VITEST: 'true', CONCLAVE_URL: url }), '')).toBe(expected);
    expect(isUrlIgnored(factsOf({ CONCLAVE_URL: url }), '')).toBe(false);
  });
});

describe('NODE_ENV=test', () => {
  it.each<Environment>([{}, { CONCLAVE_PRELOAD: 'tool' }])(
    'needs a decision with a URL and %j',
    (variables) => {
      expect(() => checkTestMode(factsOf({ NODE_ENV: 'test', CONCLAVE_URL: url, ...variables }))).toThrow(
        /CONCLAVE_PRELOAD=on.*CONCLAVE_PRELOAD=off/,
      );
    },
  );

  it.each<Environment>([
    { CONCLAVE_URL: '' },
    { VITEST: 'true' },
    { CONCLAVE_PRELOAD: 'on' },
    { CONCLAVE_PRELOAD: 'off' },
    { CONCLAVE_RUN_INSTANCE: '{}' },
  ])('needs none with %j', (variables) => {
    expect(() => checkTestMode(factsOf({ NODE_ENV: 'test', CONCLAVE_URL: url, ...variables }))).not.toThrow();
  });
});
