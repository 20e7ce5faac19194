import fastify from 'fastify';
import { expect, it, onTestFinished } from 'vitest';
import { serveConsole } from './console-files.js';

async function served() {
  const server = fastify();
  onTestFinished(() => server.close());
  await serveConsole(server, '0.0.0-never-built');
  return server;
}

it('reports a missing SDK package with the remedy instead of building it', async () => {
  const response = await (await served()).inject('/console/sdk/client.tgz');
  expect([response.statusCode, response.body]).toEqual([404, expect.stringContaining('npm run pack')]);
});

it.each(['/console/', '/console/dev', '/console/dev/', '/console/dev/shop/a%2Fb?key=a/b'])(
  'the page at %s finds its assets under any prefix',
  async (path) => {
    const { body } = await (await served()).inject(path);
    const urls = [...body.matchAll(/(?:src|href)="(?!data:)([^"]+)"/g)].map(
      ([, url = '']) => new URL(url, `http://proxy/a/b${path}`).pathname,
    );
    expect(urls.length).toBeGreaterThan(1);
    expect(urls.filter((url) => !/^\/a\/b\/console\/assets\/[^/]+$/.test(url))).toEqual([]);
  },
);
