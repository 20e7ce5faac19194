import { describe, expect, it } from 'vitest';
import { compiledModule, compiledModuleOf } from './compiled-modules.mjs';

describe.each(['/home/a b/conclave', '/home/.work/apps/conclave', '/srv/apps/shop/src/conclave'])(
  'in the checkout %s',
  (root) => {
    it.each([
      ['apps/server/src/engine/raft/log.ts', 'apps/server/dist/engine/raft/log.js'],
      ['libs/client/src/index.ts', 'libs/client/dist/index.js'],
    ])('Node.js loads %s from %s', (source, compiled) => {
      expect(compiledModuleOf(`${root}/${source}`, root)).toBe(`${root}/${compiled}`);
      expect(`${root}/${compiled}`).toMatch(compiledModule);
    });

    it.each([
      'apps/server/src/engine/raft/log.spec.ts',
      'apps/console/src/data/base-path.ts',
      'libs/client/src/nest/.nest-page-1/billing.config.ts',
      'test/members/relay.ts',
      'dist/samples/main.ts',
    ])('Vitest transforms %s', (path) => {
      expect(compiledModuleOf(`${root}/${path}`, root)).toBe(`${root}/${path}`);
      expect(`${root}/${path}`).not.toMatch(compiledModule);
    });
  },
);
