import 'reflect-metadata';
import { CenterError } from '@conclave/center-api';
import { ValidationPipe } from '@nestjs/common';
import { NestFactory } from '@nestjs/core';
import { FastifyAdapter, type NestFastifyApplication } from '@nestjs/platform-fastify';
import { DocumentBuilder, type OpenAPIObject, SwaggerModule } from '@nestjs/swagger';
import { type ValidationError } from 'class-validator';
import { type Access } from '../access/access.js';
import { type Center } from '../center.js';
import { documentBytesMax } from '../draft/drafts.js';
import { AccessGuard } from './access.guard.js';
import { CenterHttpModule } from './center-http.module.js';
import { FailureFilter, type OnDefect } from './failure.filter.js';
import { OwnPagesGuard } from './own-pages.guard.js';
import { VisibleInterceptor } from './visible.interceptor.js';

/** In JSON one byte of a document may take six bytes. */
const bodyBytesMax = 6 * documentBytesMax + 64 * 1024;
/** A name has up to 255 bytes, and each may be percent-encoded in a URL. */
const encodedNameMax = 3 * 255;

export interface CenterApplication {
  readonly app: NestFastifyApplication;
  readonly openApi: OpenAPIObject;
}

/**
 * Builds the Nest application of the config center. The caller starts the server and closes the application.
 */
export async function createCenterApplication(
  center: Center,
  access: Access,
  onDefect: OnDefect,
): Promise<CenterApplication> {
  const adapter = new FastifyAdapter({
    bodyLimit: bodyBytesMax,
    forceCloseConnections: true,
    routerOptions: { maxParamLength: encodedNameMax },
  });
  const module = CenterHttpModule.forRunning(center, access);
  const app = await NestFactory.create<NestFastifyApplication>(module, adapter, {
    logger: ['warn', 'error', 'fatal'],
    abortOnError: false,
  });
  app.useGlobalFilters(new FailureFilter(onDefect));
  app.useGlobalGuards(new OwnPagesGuard(), new AccessGuard(access));
  app.useGlobalInterceptors(new VisibleInterceptor());
  app.useGlobalPipes(
    new ValidationPipe({
      transform: true,
      whitelist: true,
      forbidNonWhitelisted: true,
      exceptionFactory: (errors) => wrongRequest(errors),
    }),
  );
  const openApi = SwaggerModule.createDocument(app, description);
  SwaggerModule.setup('api/docs', app, openApi, { jsonDocumentUrl: 'api/docs/openapi.json' });
  return { app, openApi };
}

const description = new DocumentBuilder()
  .setTitle('Conclave config center')
  .setDescription('Requests that write are JSON and carry the header conclave-author.')
  .setVersion('1')
  .build();

function wrongRequest(errors: readonly ValidationError[]): CenterError {
  const [path, texts] = firstMistake(errors, '');
  return new CenterError({ code: 'invalid', message: `${texts}; nothing was changed`, field: path });
}

function firstMistake(errors: readonly ValidationError[], prefix: string): readonly [string, string] {
  const [error] = errors;
  if (error === undefined) return [prefix, 'the request is wrong'];
  const path = prefix + error.property;
  const texts = Object.values(error.constraints ?? {});
  return texts.length > 0 ? [path, texts.join('; ')] : firstMistake(error.children ?? [], `${path}.`);
}
