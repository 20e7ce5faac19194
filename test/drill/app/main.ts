import { ConclaveModule, getConclaveToken } from '@conclave/client/nest';
import { type DynamicModule, type INestApplication, type Type } from '@nestjs/common';
import { NestFactory } from '@nestjs/core';
import { TerminusModule } from '@nestjs/terminus';
import { BrokerClient } from './broker.module.js';
import { role, warmsUp } from './pod.js';
import { record } from './record.js';
import { SettingsModule } from './settings.module.js';
import { drain, leaseTtl } from './timing.js';
import { liveVariables } from './variables.js';
import { WorkModule } from './work.module.js';

/** They exist only in the installed copy. */
const referenceModule = '../app.module.js';
const referenceHttp = '../configure-http.js';

async function rootModule(): Promise<DynamicModule> {
  const { AppModule } = (await import(referenceModule)) as { AppModule: Type };
  const conclave = ConclaveModule.forRoot({
    liveVariables: ['TOPIC', ...liveVariables],
    requestTimeout: '60s',
    elections: { ttl: leaseTtl },
    shutdown: { drain },
    start: { timeout: '60s', ...(warmsUp && { up: 'manual' }) },
    ...(role === 'web' && { background: false }),
  });
  const terminus = TerminusModule.forRoot({ gracefulShutdownTimeoutMs: 1_500 });
  return { module: AppModule, imports: [conclave, terminus, SettingsModule, WorkModule] };
}

async function bootstrap(): Promise<void> {
  const app = await NestFactory.create(await rootModule());
  const http = (await import(referenceHttp)) as { configureHttp: (app: INestApplication) => void };
  http.configureHttp(app);
  await app.enableShutdownHooks().init();
  if (warmsUp) {
    await app.get(BrokerClient).send('replay');
    await record('started');
  }
  await app.listen(0, '127.0.0.1');
  if (warmsUp) app.get<{ markUp(): void }>(getConclaveToken()).markUp();
  process.stdout.write(`Process ${process.pid} listens on ${await app.getUrl()}\n`);
}

// `conclave run` does not pass on the exit status of a process that it restarts.
process.on('uncaughtExceptionMonitor', () =>
  process.stdout.write(`Process ${process.pid} crashes at ${Date.now()}\n`),
);
void bootstrap();
