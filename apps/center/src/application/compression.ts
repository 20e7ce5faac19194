import { constants } from 'node:zlib';
import fastifyCompress from '@fastify/compress';
import { type FastifyInstance } from 'fastify';

/** A smaller response fits into the first packets of a connection. */
const compressedBytesMin = 8_192;

/** Compresses the large responses of the routes that are marked with `@Compressible()`, and of no others. */
export async function compressResponses(server: FastifyInstance): Promise<void> {
  server.addHook('onRoute', (route) => {
    route.compress = route.config?.isCompressible === true ? {} : false;
  });
  await server.register(fastifyCompress, {
    global: false,
    encodings: ['br', 'gzip'],
    threshold: compressedBytesMin,
    // The default levels take two to three times as long, to save another sixth of the bytes at most.
    zlibOptions: { level: constants.Z_BEST_SPEED },
    brotliOptions: { params: { [constants.BROTLI_PARAM_QUALITY]: 1 } },
    // A response that is compressed at once keeps its content length, so a client can detect its truncation.
    syncThreshold: Infinity,
  });
}
