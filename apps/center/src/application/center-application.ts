import 'reflect-metadata';
import { NestFactory } from '@nestjs/core';
import { FastifyAdapter, type NestFastifyApplication } from '@nestjs/platform-fastify';
import { type OpenAPIObject, SwaggerModule } from '@nestjs/swagger';
import { type CenterOptions } from '../platform/runtime/center-options.js';
import { type CenterRuntime } from '../platform/runtime/runtime.js';
import { bodyBytesMax } from './body-limit.js';
import { CenterModule } from './center.module.js';
import { compressResponses } from './compression.js';
import { createOpenApi } from './open-api.js';

/** A name has up to 255 bytes, and each may be percent-encoded in a URL. */
const encodedNameMax = 3 * 255;

export interface CenterApplication {
  readonly app: NestFastifyApplication;
  /** Builds the OpenAPI document. The server does so on the first request for it. */
  readonly openApi: () => OpenAPIObject;
}

/**
 * Builds the Nest application of the config center. The caller starts the server and closes the application.
 */
export async function createCenterApplication(
  runtime: CenterRuntime,
  options: CenterOptions,
): Promise<CenterApplication> {
  const adapter = new FastifyAdapter({
    bodyLimit: bodyBytesMax,
    forceCloseConnections: true,
    rewriteUrl: ({ url = '/' }) => withEncodedSlashes(url),
    routerOptions: { maxParamLength: encodedNameMax },
  });
  const module = CenterModule.forRoot(runtime, options);
  const app = await NestFactory.create<NestFastifyApplication>(module, adapter, {
    logger: ['warn', 'error', 'fatal'],
    abortOnError: false,
  });
  await compressResponses(app.getHttpAdapter().getInstance());
  const openApi = (): OpenAPIObject => createOpenApi(app);
  SwaggerModule.setup('api/docs', app, openApi, { jsonDocumentUrl: 'api/docs/openapi.json' });
  return { app, openApi };
}

/** The names of app tokens and of some groups contain slashes, which nginx decodes when it removes a path prefix. */
function withEncodedSlashes(url: string): string {
  return url
    .replace(/^(\/api\/v1\/tokens\/[^/?]+)\/(?=[^/?]+$)/, '$1%2F')
    .replace(/(?<=^\/api\/v1\/users\/)group(?::|%3A)[^?]+?(?=(?:\/(?:roles|password|block))?$)/, (name) =>
      name.replaceAll('/', '%2F'),
    );
}
