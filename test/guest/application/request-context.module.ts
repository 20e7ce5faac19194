import { type DynamicModule } from '@nestjs/common';
import { ClsModule, ClsServiceManager } from 'nestjs-cls';
import { Logger, LoggerModule, PinoLogger } from 'nestjs-pino';
import assert from 'node:assert/strict';
import { type IncomingMessage } from 'node:http';
import { tools } from './tools.js';

const pinoHttp = {
  level: 'warn',
  formatters: { level: (label: string) => ({ level: label.toUpperCase() }) },
  genReqId: urlOf,
};

function urlOf(request: IncomingMessage & { readonly originalUrl?: string }): string {
  return request.originalUrl ?? request.url ?? '';
}

tools.useLogger = (app) => app.useLogger(app.get(Logger));

tools.verifyRequestContext = (url) => {
  assert.equal(ClsServiceManager.getClsService().getId(), url);
  const bindings = new PinoLogger({}).logger.bindings() as { readonly req?: { readonly id: string } };
  assert.equal(bindings.req?.id, url);
};

export const imports: DynamicModule[] = [
  LoggerModule.forRoot({ pinoHttp: [pinoHttp, process.stdout] }),
  ClsModule.forRoot({ global: true, middleware: { mount: true, generateId: true, idGenerator: urlOf } }),
];
