import { beforeEach, expect, it } from 'vitest';
import { useFixture } from '../behavior-fixture.js';
import { jsonOfNode, preloadModule } from './child-process.js';

const fixture = useFixture();
const preload = ['--import', preloadModule('register.js')];
let folder: string;
let url: string;

beforeEach(() => {
  url = `conclave://${fixture.member.address}?env=dev&app=shop`;
  folder = fixture.folder({
    '.env.example': 'HOST=\nPORT=\n',
    'local.env': 'HOST=file\nPORT=1\nOTHER=file\n',
    'print.mjs':
      'const { HOST, PORT, OTHER } = process.env; console.log(JSON.stringify([HOST, PORT, OTHER]));',
    'client.mjs': `import { createClient } from '${preloadModule('../index.js')}';
      const attempt = async () => {
        await using client = createClient({ onWarning() {} });
        return await client.kv.get('key').then(() => 'connected');
      };
      const inherited = await attempt().catch(({ message }) => message);
      process.env.CONCLAVE_URL += '&scope=app';
      console.log(JSON.stringify([inherited, await attempt()]));`,
  });
});

it('a release replaces the variables of --env-file, but not those of the environment', async () => {
  await fixture.publish({ env: 'dev', app: 'shop', namespace: 'env' }, 'HOST=released', 'PORT=2');
  const words = ['--env-file=local.env', ...preload, 'print.mjs'];
  expect(await jsonOfNode(folder, words, { CONCLAVE_URL: url, PORT: '3' })).toEqual([
    'released',
    '3',
    'file',
  ]);
});

it('the preload does not start a process that has no URL, or may be a test', async () => {
  const words = [...preload, 'print.mjs'];
  await expect(jsonOfNode(folder, words, {})).rejects.toThrow(
    /CONCLAVE_URL is not set.*CONCLAVE_PRELOAD=off/,
  );
  await expect(jsonOfNode(folder, words, { CONCLAVE_URL: url, NODE_ENV: 'test' })).rejects.toThrow(
    /CONCLAVE_PRELOAD=on.*CONCLAVE_PRELOAD=off/,
  );
});

it('a test without the preload ignores the URL that it has inherited, and uses its own', async () => {
  expect(await jsonOfNode(folder, ['client.mjs'], { CONCLAVE_URL: url, VITEST: 'true' })).toEqual([
    expect.stringContaining('a test ignores CONCLAVE_URL'),
    'connected',
  ]);
});
