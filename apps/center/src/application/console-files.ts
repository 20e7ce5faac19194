import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { type Failure } from '@conclave/center-api';
import fastifyStatic from '@fastify/static';
import { type FastifyInstance } from 'fastify';

/** In the published package the console's files lie beside this file. */
const packed = fileURLToPath(new URL('./console/', import.meta.url));
const isPacked = existsSync(join(packed, 'index.html'));
/** The root of the repository, for a program that was not packed. */
const repository = fileURLToPath(new URL('../../../../', import.meta.url));
const site = isPacked ? packed : join(repository, 'apps/console/dist/site');
const packages = join(repository, 'dist/packages');
const yearSeconds = 31_536_000;
/** No page is this deep. The limit keeps a URL of thousands of slashes from inflating the response. */
const depthMax = 32;

const sdkMissing: Failure = {
  code: 'not-found',
  message: 'the SDK package has not been built; run `npm run pack` in the Conclave repository and retry',
};

/**
 * Serves the console at /console/, and the SDK that fits this member as an installable package. File names
 * contain a hash of the content, so browsers cache the files for ever. Only the page itself is requested each
 * time.
 */
export async function serveConsole(server: FastifyInstance, version: string): Promise<void> {
  if (!existsSync(join(site, 'index.html'))) return;
  await server.register(fastifyStatic, {
    root: join(site, 'assets'),
    prefix: '/console/assets/',
    immutable: true,
    preCompressed: true,
    maxAge: yearSeconds * 1_000,
  });
  const headers = {
    'cache-control': 'no-cache',
    'content-security-policy':
      "default-src 'self'; img-src 'self' data:; style-src 'self' 'unsafe-inline'; frame-ancestors 'none'",
    'x-content-type-options': 'nosniff',
    'referrer-policy': 'no-referrer',
  };
  const [folder, file] = isPacked ? [packed, 'client.tgz'] : [packages, `conclave-client-${version}.tgz`];
  server.get('/console/sdk/client.tgz', (_request, reply) =>
    existsSync(join(folder, file))
      ? reply.type('application/gzip').sendFile(file, folder, { immutable: false, maxAge: 0 })
      : reply.code(404).send(sdkMissing),
  );
  // URLs are relative, so that the console works under any path prefix that a proxy removes.
  server.get('/console', (_request, reply) => reply.redirect('console/'));
  // Every other address is a page within the console, so it gets the same HTML file.
  server.get('/console/*', async ({ url }, reply) => {
    const page = await readFile(join(site, 'index.html'), 'utf8');
    return reply.headers(headers).type('text/html; charset=utf-8').send(withAssetsFrom(url, page));
  });
}

/** Makes the page's asset URLs relative to the URL at which it is served. */
function withAssetsFrom(url: string, page: string): string {
  const [path = ''] = url.split('?', 1);
  const depth = path.split('/').length - '/console/'.split('/').length;
  return page.replaceAll('"./assets/', `"./${'../'.repeat(Math.min(depth, depthMax))}assets/`);
}
