import { expect, it } from 'vitest';
import { type Files, useFixture } from '../behavior-fixture.js';
import { jsonOfNode, preloadModule } from './child-process.js';

const fixture = useFixture();

const validate = `(all) => { if (all.SIZE === '0') throw new Error('SIZE is too small'); return all; }`;

it.for<[string, string, Files]>([
  [
    'an ES module whose import reads a variable',
    'schema.mjs',
    {
      'size.mjs': "import { env } from 'node:process'; export const size = env.SIZE;",
      'schema.mjs': `export { size } from './size.mjs'; export const validate = ${validate};`,
    },
  ],
  [
    'a CommonJS module that validates the copy that a package has made',
    'schema.cjs',
    {
      'node_modules/copy/index.js': 'module.exports = { ...process.env };',
      'schema.cjs': `exports.validate = ${validate}; exports.size = exports.validate(require('copy')).SIZE;`,
    },
  ],
])('a rejected release leaves no trace in %s', { timeout: 120_000 }, async ([, schema, files]) => {
  const app = schema.replace('.', '-');
  const folder = fixture.folder({
    ...files,
    '.env.example': 'SIZE=',
    'main.mjs': `import { size } from './${schema}'; console.log(JSON.stringify([size, process.env.SIZE]));`,
  });
  const variables = {
    CONCLAVE_URL: `conclave://${fixture.member.address}?env=dev&app=${app}`,
    CONCLAVE_SCHEMA: schema,
  };
  for (const size of ['10', '0']) {
    await fixture.publish({ env: 'dev', app, namespace: 'env' }, `SIZE=${size}`);
    const words = ['--import', preloadModule('register.js'), 'main.mjs'];
    expect(await jsonOfNode(folder, words, variables)).toEqual(['10', '10']);
  }
});

it('a schema that runs in a thread converts to instances of classes once the variables are set', async () => {
  const folder = fixture.folder({
    'schema.mjs':
      'export const first = process.env.API; export const validate = ({ API }) => ({ API: new URL(API) });',
    'main.mjs': `
      import { loadSchema } from '${preloadModule('schema-files.js')}';
      let isApplied = false;
      const check = await loadSchema('schema.mjs', '.', { permits: (name) => name === 'API', isApplied: () => isApplied });
      const hosts = [];
      const convert = (API) => check({ API }, (values) => hosts.push(values.API?.host));
      await convert('http://candidate');
      process.env.API = 'http://applied';
      isApplied = true;
      await convert('http://later');
      console.log(JSON.stringify([hosts.at(-1), (await import('./schema.mjs')).first]));`,
  });
  expect(await jsonOfNode(folder, ['main.mjs'], { API: 'http://candidate' })).toEqual([
    'later',
    'http://applied',
  ]);
}, 120_000);

it('a schema that needs a global of another preloaded module is checked in the main thread', async () => {
  const folder = fixture.folder({
    'schema.mjs': 'export const first = upper(process.env.API); export const validate = (all) => all;',
    'main.mjs': `
      import { loadSchema } from '${preloadModule('schema-files.js')}';
      globalThis.upper = (text) => text.toUpperCase();
      const check = await loadSchema('schema.mjs', '.', { permits: (name) => name === 'API', isApplied: () => false });
      console.log(JSON.stringify(await check({ API: 'a' })));`,
  });
  expect(await jsonOfNode(folder, ['main.mjs'], { API: 'a' })).toEqual([]);
}, 120_000);
