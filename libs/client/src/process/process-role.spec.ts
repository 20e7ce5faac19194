import { describe, expect, it } from 'vitest';
import { type Environment, removeInherited, setMarked } from './marks.js';
import { needsUrl, roleOf } from './process-role.js';

describe('the role of a process', () => {
  it.each<[string, Environment, string]>([
    ['/app/dist/main.js', {}, 'instance'],
    ['/app/dist/nest.js', {}, 'instance'],
    ['', {}, 'instance'],
    ['/app/dist/main.js', { CONCLAVE_PRELOAD: 'off' }, 'none'],
    ['/usr/lib/node_modules/npm/bin/npm-cli.js', {}, 'none'],
    ['/usr/share/nodejs/npm/bin/npx-cli.js', {}, 'none'],
    ['/app/.yarn/releases/yarn-4.5.0.cjs', {}, 'none'],
    ['/root/.cache/node/corepack/v1/pnpm/9.0.0/bin/pnpm.cjs', {}, 'none'],
    ['C:\\app\\node_modules\\@nestjs\\cli\\bin\\nest.js', {}, 'none'],
    ['/app/node_modules/typeorm/cli.js', {}, 'tool'],
    ['/app/node_modules/cross-env/dist/bin/cross-env.js', {}, 'tool'],
    ['/app/node_modules/ts-node/dist/bin.js', {}, 'instance'],
    ['/usr/lib/node_modules/pm2/bin/pm2-runtime', {}, 'none'],
    ['/app/seed.js', { CONCLAVE_PRELOAD: 'tool' }, 'tool'],
    ['/app/seed.js', { CONCLAVE_PRELOAD: 'tool', NODE_ENV: 'test' }, 'test'],
    ['', { npm_lifecycle_event: 'install', npm_package_json: '/app/node_modules/a/package.json' }, 'none'],
    ['/app/setup.js', { npm_lifecycle_event: 'install', npm_package_json: '/app/package.json' }, 'instance'],
    ['/app/node_modules/jest/bin/jest.js', {}, 'test'],
    ['/app/dist/main.js', { JEST_WORKER_ID: '1' }, 'test'],
    ['/app/dist/main.js', { VITEST: 'true', CONCLAVE_URL: 'a' }, 'test'],
    ['/app/dist/main.js', { NODE_ENV: 'test' }, 'test'],
    ['/app/dist/main.js', { NODE_ENV: 'test', CONCLAVE_URL: 'a' }, 'instance'],
    ['/app/dist/main.js', { NODE_ENV: 'test', CONCLAVE_URL: 'a', CONCLAVE_IGNORED_URL: 'b' }, 'test'],
    ['/app/dist/main.js', { NODE_ENV: 'test', CONCLAVE_PRELOAD: 'on' }, 'instance'],
  ])('%s with %j is %s', (script, environment, role) =>
    expect(roleOf({ script, environment, isMainThread: true })).toBe(role),
  );

  it('is none in a thread', () =>
    expect(roleOf({ script: '/app/main.js', environment: {}, isMainThread: false })).toBe('none'));
});

describe('whether a preloaded process needs a URL', () => {
  it.each<[string, Environment, boolean]>([
    ['/app/dist/main.js', {}, true],
    ['', {}, true],
    ['/app/dist/main.js', { NODE_ENV: 'test', CONCLAVE_PRELOAD: 'on' }, false],
    ['/app/dist/main.js', { VITEST: 'true', NODE_ENV: 'production' }, false],
    ['/app/dist/child.js', { CONCLAVE_PRELOADED: '{}' }, false],
    ['/app/node_modules/prisma/build/index.js', {}, false],
    ['C:\\app\\node_modules\\eslint\\bin\\eslint.js', {}, false],
    ['/app/node_modules/prisma/build/index.js', { NODE_ENV: 'production' }, true],
  ])('%s with %j: %s', (script, environment, expected) =>
    expect(needsUrl({ script, environment, isMainThread: true })).toBe(expected),
  );
});

describe('marks', () => {
  it('let a child remove released values, but not one that its parent has changed', () => {
    const parent: Environment = { HOME: '/home' };
    setMarked(
      parent,
      new Map([
        ['PORT', '1'],
        ['SECRET', 'one'],
        ['EMPTY', ''],
      ]),
      '/app',
    );
    const child = { ...parent, PORT: '2' };
    expect(removeInherited(child)).toBe('/app');
    expect(child).toEqual({ HOME: '/home', PORT: '2' });
  });

  it.each(['', 'null', '{', '{"values":7}'])('are ignored when they are %j', (CONCLAVE_PRELOADED) => {
    const environment = { CONCLAVE_PRELOADED, PORT: '1' };
    expect([removeInherited(environment), environment]).toEqual([undefined, { PORT: '1' }]);
  });
});
