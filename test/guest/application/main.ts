import { type INestApplication, type INestApplicationContext, type LogLevel } from '@nestjs/common';
import { NestFactory } from '@nestjs/core';
import { type MicroserviceOptions, ServerTCP } from '@nestjs/microservices';
import { type IncomingMessage, type Server } from 'node:http';
import { AppModule } from './app.module.js';
import { plannedError } from './hooks.js';
import { record } from './journal.js';
import { reach } from './milestones.js';
import { finishNeighbor, startNeighbor } from './neighbor.js';
import { cleanups, ending, host, setup, shape } from './setup.js';
import { tools } from './tools.js';
import { sendMessage, serve, startLastWork } from './traffic.js';

const logger: LogLevel[] = ['error', 'warn'];

function transport(): MicroserviceOptions {
  const strategy = new ServerTCP({ host, port: setup.messagePort });
  cleanups.push(() => strategy.close());
  return { strategy };
}

/** A server has no event for the beginning of its close. */
function observeClose(server: Server): void {
  const close = server.close.bind(server);
  cleanups.push(close);
  server.close = (callback) => {
    reach('server closing');
    return close(callback);
  };
}

async function createHttpApplication(): Promise<INestApplication> {
  if (shape.platform === 'express') return NestFactory.create(AppModule, { logger });
  const { FastifyAdapter } = await import('@nestjs/platform-fastify');
  // nestjs-pino keeps the ID that Fastify has given to a request, and the request context expects its URL.
  const adapter = new FastifyAdapter({ genReqId: (request: IncomingMessage) => request.url ?? '' });
  return NestFactory.create(AppModule, adapter, { logger });
}

async function start(): Promise<INestApplicationContext> {
  if (shape.kind === 'standalone') {
    const context = await NestFactory.createApplicationContext(AppModule, { logger });
    return context.enableShutdownHooks();
  }
  if (shape.kind === 'microservice') {
    const microservice = await NestFactory.createMicroservice(AppModule, { ...transport(), logger });
    microservice.enableShutdownHooks();
    await microservice.listen();
    return microservice;
  }
  const app = await createHttpApplication();
  app.enableShutdownHooks();
  observeClose(app.getHttpServer() as Server);
  if (shape.kind === 'hybrid') {
    app.connectMicroservice(transport());
    await app.startAllMicroservices();
    await sendMessage('message before any hook');
  }
  await app.listen(setup.httpPort, host);
  return app;
}

async function stop(app: INestApplicationContext): Promise<void> {
  record('step', 'stopping');
  if (ending.stop === 'close') {
    await app.close();
    record('step', 'closed');
  } else {
    // A standalone application would otherwise exit before it handles the signal.
    process.stdin.resume();
    process.kill(process.pid, 'SIGTERM');
  }
}

async function main(): Promise<void> {
  const neighbor = shape.neighbor ? startNeighbor() : undefined;
  let app: INestApplicationContext;
  try {
    app = await start();
    record('step', 'started');
    await neighbor;
    tools.useLogger(app);
    await tools.trace(() => serve(app));
  } finally {
    if (neighbor) await finishNeighbor(await neighbor);
  }
  // A hook's error closes the client, so a later request or job could not take its lock.
  if (!ending.failingHook) await startLastWork(app);
  await stop(app);
}

async function handleError(error: unknown): Promise<void> {
  if (error === plannedError) record('step', 'received the planned error');
  else record('failed', `main: ${String(error)}`);
  if (error !== plannedError || ending.isUncaught) throw error;
  process.exitCode = 2;
  for (const cleanup of cleanups) await cleanup();
  setTimeout(reportOpenHandles, 15_000).unref();
}

function reportOpenHandles(): void {
  record('failed', `exit: kept alive by ${process.getActiveResourcesInfo().join(', ')}`);
  process.exit();
}

void main().catch(handleError);
