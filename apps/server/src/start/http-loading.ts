import { type ClientMemory } from '@conclave/grpc';
import { type Engine } from '../engine/engine.js';
import { serverVersion } from '../engine/requests/version.js';
import { type HttpFront } from '../http-api/http-front.js';
import { type HttpServices } from '../http-api/http-services.js';
import { type ServerLogger } from '../logging/server-logger.js';
import { type MetricRegistry } from '../metrics/registry.js';
import { openPeerUrls } from '../options/exposure.js';
import { type ServerOptions } from '../options/server-options.js';
import { type PackageImports, preloadModules } from './module-preloading.js';
import { productVersion } from './product-version.js';

/** The HTTP application, loading or loaded. */
export interface LoadedApplication {
  close(): Promise<void>;
}

interface LoadingParts {
  readonly logger: ServerLogger;
  readonly registry: MetricRegistry;
  readonly memory: ClientMemory;
}

/** Packages that take long to load, in the order in which they are needed. */
const heavyPackages: PackageImports = {
  'reflect-metadata': () => import('reflect-metadata'),
  rxjs: () => import('rxjs'),
  fastify: () => import('fastify'),
  '@nestjs/common': () => import('@nestjs/common'),
  '@nestjs/core': () => import('@nestjs/core'),
  '@nestjs/platform-fastify': () => import('@nestjs/platform-fastify'),
};

/**
 * Nest is loaded at the latest after this time, so that the first probe need not wait a second for it. Before
 * that, a new member needs its processor for other work.
 */
const loadAfterMs = 30_000;
const jsonDepthMax = 200;
const bodyTimeoutMs = 60_000;

/**
 * Loads Nest when the first HTTP request needs it, or some time after the start, and installs the HTTP
 * application. Loading it takes longer than the rest of the start, and would delay the member. HTTP
 * requests wait meanwhile. If the application cannot be loaded, that is a defect, and the process ends.
 */
export function loadHttpApplication(
  engine: Engine,
  front: HttpFront,
  options: ServerOptions,
  parts: LoadingParts,
): LoadedApplication {
  let isClosed = false;
  let begin: () => void = () => undefined;
  const begun = new Promise<void>((resolve) => (begin = resolve));
  const timer = setTimeout(begin, loadAfterMs);
  void front.isWanted.then(begin);
  const loading = begun.then(async () => {
    clearTimeout(timer);
    if (isClosed) return undefined;
    await preloadModules(heavyPackages);
    if (isClosed) return undefined;
    const [{ AppModule }, { installHttpApplication }] = await Promise.all([
      import('../app.module.js'),
      import('../http-api/http-application.js'),
    ]);
    const services = servicesOf(engine, options, parts);
    return installHttpApplication(AppModule.forMember(services), front, {
      warn: (message) => parts.logger.warn(message),
      onDefect: services.onDefect,
    });
  });
  return {
    async close() {
      isClosed = true;
      begin();
      await (await loading)?.close();
    },
  };
}

function servicesOf(
  engine: Engine,
  options: ServerOptions,
  { logger, registry, memory }: LoadingParts,
): HttpServices {
  return {
    methods: engine.methods,
    state: engine.state,
    registry,
    limits: {
      messageBytesMax: options.maxRequestBytes + 512 * 1024,
      depthMax: jsonDepthMax,
      bodyTimeoutMs,
      memory,
    },
    openPeerUrls: openPeerUrls(options).map(({ text }) => text),
    healthReadTimeoutMs: 5_000 + 2 * options.electionTimeout,
    serverVersion,
    productVersion,
    commandLine: process.argv,
    onDefect: (error, where) => {
      const stack = error instanceof Error ? error.stack : String(error);
      logger.error('the HTTP application failed', { where, stack });
    },
  };
}
