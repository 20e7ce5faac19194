// An application that uses every private part of Nest, @nestjs/config and @nestjs/schedule. It runs in a worker thread.
import 'reflect-metadata';
import { configClass, type ConfigRef, currentLock } from '@conclave/client';
import {
  ConclaveModule,
  configCenterLoader,
  CronOnce,
  InjectConfig,
  LeaderCron,
  OnDeposed,
  OnElected,
  WithLock,
} from '@conclave/client/nest';
import { fakeConclave } from '@conclave/client/testing';
import { TestConclave, TestConclaveModule } from '@conclave/client/testing/nest';
import { type INestApplicationContext, Inject, Injectable, Module, Scope } from '@nestjs/common';
import { ConfigModule, ConfigService, registerAs } from '@nestjs/config';
import { LazyModuleLoader, NestFactory } from '@nestjs/core';
import { ScheduleModule } from '@nestjs/schedule';
import assert from 'node:assert/strict';
import { EventEmitter, once } from 'node:events';
import { setImmediate } from 'node:timers/promises';
import { parentPort } from 'node:worker_threads';

export interface Outcome {
  /** The message of the error that has failed the start. */
  readonly startError?: string;
  readonly warnings: readonly string[];
}

/** The test's store has a virtual clock, and the timers of cron jobs need a real one. */
const connection = 'real time';
const events = new EventEmitter();
const fake = fakeConclave();
const center = new TestConclave(fake, 'test', 'dev');
const loader = configCenterLoader({ ...fake.connection, app: 'test', cache: false, namespaces: ['orders'] });

const Orders = configClass({
  name: 'Orders',
  namespace: 'orders',
  properties: { limit: { path: 'limit' } },
  validate: (value) => ({ value }),
});

const mail = registerAs('mail', () => ({ sender: 'shop' }));

@Injectable()
class Worker {
  @WithLock('work', { connection })
  async holdsLock(): Promise<boolean> {
    return currentLock() !== undefined;
  }
}

@Injectable({ scope: Scope.TRANSIENT })
class TransientWorker extends Worker {}

@Injectable({ scope: Scope.REQUEST })
class RequestWorker extends Worker {}

@Module({ providers: [Worker] })
class LazyModule {}

@Injectable()
class Billing {
  readonly limitAtStartup: unknown;

  constructor(
    @Inject(ConfigService) readonly service: ConfigService,
    @InjectConfig(Orders) readonly orders: ConfigRef<{ readonly limit?: unknown }>,
    @Inject(mail.KEY) readonly mailOptions: object,
    @Inject(TransientWorker) readonly worker: TransientWorker,
  ) {
    this.limitAtStartup = service.get('limit');
  }

  @OnElected('billing', { connection })
  onElected(): void {
    events.emit('elected');
  }

  @OnDeposed('billing', { connection })
  onDeposed(): void {
    events.emit('deposed');
  }

  @CronOnce('* * * * * *', { name: 'cleanup', connection })
  async cleanUp(): Promise<void> {
    events.emit('cleanup');
  }

  @LeaderCron('* * * * * *', { election: 'billing', connection })
  async sendInvoices(): Promise<void> {
    events.emit('invoices');
  }
}

@Module({
  imports: [
    TestConclaveModule.with({ fake }),
    ConclaveModule.forRoot({ liveVariables: ['POOL_SIZE'] }),
    ConclaveModule.forRoot({ name: connection, start: { mode: 'defaults' }, localCoordination: 'memory' }),
    ConclaveModule.forFeature([Orders]),
    ConfigModule.forRoot({
      ignoreEnvFile: true,
      validate: () => ({ POOL_SIZE: 5 }),
      load: [mail, loader],
    }),
    ScheduleModule.forRoot(),
  ],
  providers: [Billing, Worker, TransientWorker, RequestWorker],
})
class AppModule {}

async function verifyLocks(app: INestApplicationContext): Promise<void> {
  const lazy = await app.get(LazyModuleLoader).load(() => LazyModule);
  const workers = [
    app.get(Worker),
    app.get(Billing).worker,
    await app.resolve(RequestWorker),
    lazy.get(Worker),
  ];
  for (const worker of workers) assert.ok(await worker.holdsLock());
}

async function verifyValues(app: INestApplicationContext): Promise<void> {
  const { service, orders, limitAtStartup } = app.get(Billing);
  assert.deepEqual([limitAtStartup, service.get('POOL_SIZE')], [1, 6]);
  await center.publishAll({ orders: { limit: 2 }, env: { POOL_SIZE: '7' } });
  assert.deepEqual([service.get('limit'), orders.value.limit, service.get('POOL_SIZE')], [2, 2, 7]);
}

async function main(): Promise<Outcome> {
  const warnings: string[] = [];
  process.on('warning', ({ message }) => warnings.push(message));
  const [deposed, ...running] = ['deposed', 'elected', 'cleanup', 'invoices'].map((name) =>
    once(events, name),
  );
  await center.publishAll({ orders: { limit: 1 }, env: { POOL_SIZE: '6' } });
  const app = await NestFactory.createApplicationContext(AppModule, {
    logger: false,
    abortOnError: false,
  }).catch((error: Error) => error.message);
  if (typeof app === 'string') return { startError: app, warnings };
  await Promise.all([verifyLocks(app), verifyValues(app), ...running]);
  await app.close();
  await deposed;
  // Node.js emits a warning in a later tick.
  await setImmediate();
  return { warnings };
}

void main().then((outcome) => parentPort!.postMessage(outcome));
