// A Nest application that reports its own costs to its parent. It loads the packed SDK of the build that is measured.
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type * as Sdk from '@conclave/client';
import type * as SdkForNest from '@conclave/client/nest';
import type * as NestCommon from '@nestjs/common';
import type * as NestConfig from '@nestjs/config';
import type * as NestCore from '@nestjs/core';

export interface ApplicationOrder {
  readonly packedSdk: string;
  readonly app: string;
  readonly env: string;
  /** The path that requests read and wait for. */
  readonly path: string;
  /** Undefined for an application without Conclave, which has the values of `tree`. */
  readonly endpoint: string | undefined;
  readonly tree: Record<string, unknown>;
}

/** Each response is a number. The first one needs no request, and is the CPU time of the start in milliseconds. */
export type ApplicationRequest =
  /** The event loop's CPU time in milliseconds so far, after the path has got this value. */
  | { readonly kind: 'event-loop'; readonly value?: number }
  /** The nanoseconds of one `ConfigService.get`. */
  | { readonly kind: 'get' }
  /** The milliseconds of one acquisition and release of a free lock. */
  | { readonly kind: 'lock' };

const getsPerRound = 200_000;
const locksPerRound = 100;
/** The cache file and the report follow a release. */
const followUpMs = 300;

const [order] = await new Promise<ApplicationOrder[]>((resolve) =>
  process.once('message', (...sent) => resolve(sent as ApplicationOrder[])),
);
const load = createRequire(join(order.packedSdk, 'package.json'));
load('reflect-metadata');
const { Module } = load('@nestjs/common') as typeof NestCommon;
const { NestFactory } = load('@nestjs/core') as typeof NestCore;
const { ConfigModule, ConfigService } = load('@nestjs/config') as typeof NestConfig;

function modules({ endpoint, app, env, tree }: ApplicationOrder): NestCommon.ModuleMetadata['imports'] {
  if (endpoint === undefined) return [ConfigModule.forRoot({ ignoreEnvFile: true, load: [() => tree] })];
  const { ConclaveModule } = load('@conclave/client/nest') as typeof SdkForNest;
  return [
    ConfigModule.forRoot({ ignoreEnvFile: true }),
    ConclaveModule.forRoot({ endpoints: [endpoint], app, env, configService: { namespaces: ['main'] } }),
  ];
}

@Module({ imports: modules(order) })
class AppModule {}

function eventLoopMs(): number {
  const { user, system } = process.threadCpuUsage();
  return (user + system) / 1_000;
}

const beforeStart = eventLoopMs();
const context = await NestFactory.createApplicationContext(AppModule, { logger: ['error'] });
const startMs = eventLoopMs() - beforeStart;
const config = context.get(ConfigService);
let lockClient: Sdk.ConclaveClient | undefined;

async function respond(request: ApplicationRequest): Promise<number> {
  const before = eventLoopMs();
  switch (request.kind) {
    case 'event-loop':
      while (request.value !== undefined && config.get(order.path) !== request.value) await sleep(50);
      await sleep(followUpMs);
      return eventLoopMs();
    case 'get':
      for (let count = 0; count < getsPerRound; count += 1) {
        if (config.get(order.path) === undefined) throw new Error(`${order.path} has no value`);
      }
      return (1e6 * (eventLoopMs() - before)) / getsPerRound;
    case 'lock':
      lockClient ??= (load('@conclave/client') as typeof Sdk).createClient({ endpoints: [order.endpoint!] });
      for (let count = 0; count < locksPerRound; count += 1) {
        await (await lockClient.locks.mutex('benchmark').acquire()).release();
      }
      return (eventLoopMs() - before) / locksPerRound;
  }
}

process.on('disconnect', () => void context.close().finally(() => process.exit()));
process.on(
  'message',
  (request: ApplicationRequest) => void respond(request).then((figure) => process.send?.(figure)),
);
process.send?.(startMs);
