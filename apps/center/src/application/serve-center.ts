import { type IncomingMessage, type Server } from 'node:http';
import { setFlagsFromString } from 'node:v8';
import { type JobStatus } from '@conclave/center-api';
import { type ConclaveClient, nodeRuntime } from '@conclave/client';
import { type NestFastifyApplication } from '@nestjs/platform-fastify';
import { firstValueFrom, race } from 'rxjs';
import { Jobs } from '../platform/jobs/jobs.js';
import { clientAddressHeader } from '../platform/member/client-address.js';
import { noMember } from '../platform/member/member-calls.js';
import { type CenterOptions } from '../platform/runtime/center-options.js';
import { membersClock } from '../platform/runtime/members-clock.js';
import { systemRandom } from '../platform/runtime/random.js';
import { type Member } from '../platform/runtime/runtime.js';
import { after } from '../platform/runtime/timing.js';
import { createCenterApplication } from './center-application.js';
import { serveConsole } from './console-files.js';
import { checkHostNames } from './host-check.js';
import { CenterMetrics } from './metrics/center-metrics.js';
import { type CenterSample } from './metrics/metric-catalogue.js';

/** The address of the config center, and its store. */
export interface CenterServing extends CenterOptions {
  readonly client: ConclaveClient;
  readonly listen: { readonly path: string } | { readonly host: string; readonly port: number };
  /** The source of users and roles. Undefined: the center requires no login. */
  readonly member?: Member & { close?(): Promise<void> };
  /** Receives unexpected errors. The center goes on after them. */
  readonly onDefect: (error: unknown) => void;
}

export interface RunningCenter {
  /** The URL of the center; undefined for a Unix socket. */
  readonly url: string | undefined;
  jobs(): readonly JobStatus[];
  /** Stops the elected jobs, and returns the leases that keep other centers from taking them over. */
  resign(): readonly bigint[];
  samples(): readonly CenterSample[];
  close(): Promise<void>;
}

/** A whole fleet of long polls can connect at once, and a Unix socket with a full backlog rejects the rest. */
const backlog = 10_000;
const clockWaitMs = 1_000;

/** Runs a config center. @throws the system's error when it cannot listen at the address. */
export async function serveCenter(serving: CenterServing): Promise<RunningCenter> {
  // Parsing documents makes much garbage, and by default the heap grows to four times its live size before a collection.
  setFlagsFromString('--heap-growing-percent=30');
  const { client, listen, onDefect, member, ...options } = serving;
  const clock = membersClock(client);
  // The center must also start, and accept logins, while the store has no quorum.
  const checkClock = (): Promise<unknown> =>
    firstValueFrom(
      race(
        clock.confirm().catch(() => undefined),
        after(clock, clockWaitMs),
      ),
    );
  // Nothing else keeps the process running yet: the measurement is background work, and no server listens.
  const hold = nodeRuntime.clock.setTimer(2 * clockWaitMs, () => undefined, true);
  await checkClock().finally(() => hold.cancel());
  const runtime = {
    client,
    clock,
    random: systemRandom,
    defects: { report: onDefect, warn: onDefect },
    member: member ?? noMember,
  };
  const { app } = await createCenterApplication(runtime, options);
  if ('host' in listen) {
    checkHostNames(app.getHttpAdapter().getInstance(), {
      whitelist: options.publicHosts ?? [],
      ownHosts: [listen.host],
      requiresLogin: member !== undefined,
    });
  }
  app
    .getHttpAdapter()
    .getInstance()
    .addHook('onRequest', (request, _reply, done) => {
      if (request.method === 'GET') done();
      else void checkClock().then(() => done());
    });
  await serveConsole(app.getHttpAdapter().getInstance(), options.version);
  if (member?.remote !== undefined) setClientAddresses(app.getHttpServer());
  const metrics = serveMetrics(app);
  const close = async (): Promise<void> => {
    metrics.stop();
    await app.close();
    await member?.close?.();
    await client.close();
  };
  try {
    await app.listen({ ...listen, backlog });
  } catch (error) {
    // Otherwise the timers and watches keep a process alive that serves nothing.
    await close();
    throw error;
  }
  metrics.start();
  return {
    url: 'path' in listen ? undefined : await app.getUrl(),
    jobs: () => app.get(Jobs).statuses(),
    resign: () => app.get(Jobs).resign(),
    samples: () => metrics.samples(),
    close,
  };
}

/** A member does not forward `/metrics`. It gets the samples with each heartbeat. */
function serveMetrics(app: NestFastifyApplication): CenterMetrics {
  const metrics = new CenterMetrics(app);
  app
    .getHttpServer()
    .prependListener('request', (request, response) => metrics.countRequest(request, response));
  const server = app.getHttpAdapter().getInstance();
  server.get('/metrics', async (_request, reply) =>
    reply.type('text/plain; version=0.0.4; charset=utf-8').send(await metrics.render()),
  );
  return metrics;
}

/** No member forwards these requests. Login throttling needs the address, so a client must not choose its own. */
function setClientAddresses(server: Server): void {
  for (const event of ['request', 'upgrade']) {
    server.prependListener(event, ({ headers, socket }: IncomingMessage) => {
      headers[clientAddressHeader] = socket.remoteAddress ?? '';
    });
  }
}
