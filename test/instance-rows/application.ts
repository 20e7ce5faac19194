import 'reflect-metadata';
import { NestFactory } from '@nestjs/core';
import { assembleClient, type ConclaveClient } from '../../libs/client/src/client.js';
import { configClass } from '../../libs/client/src/config/model/config-class.js';
import { internal } from '../../libs/client/src/config/model/config-options.js';
import { ConclaveModule, getConclaveToken } from '../../libs/client/src/nest/index.js';
import { connector } from '../../libs/client/src/nest/module/process-options.js';
import { type SimulatedProcess } from './process.js';
import { type Opening } from './scenario.js';

export interface Opened {
  readonly opening: Opening;
  readonly client: ConclaveClient;
  close(): Promise<void>;
}

const classOf = (namespace: string) =>
  configClass<object>({
    name: namespace,
    namespace,
    validate: (value) => (value['max'] === 'invalid' ? { violations: ['max: is invalid'] } : { value }),
  });
const classes = { env: classOf('env'), billing: classOf('billing') };
let locks = 0;

/** Opens a client, and begins to use it. */
export async function open(host: SimulatedProcess, opening: Opening): Promise<Opened> {
  const opened = await (opening.kind === 'client' ? openClient : openModule)(host, opening);
  const { client } = opened;
  const { uses } = opening;
  // A class can reject the release, and the client can close meanwhile.
  if (uses === 'lock')
    client.locks
      .mutex(`lock-${++locks}`)
      .acquire()
      .catch(() => undefined);
  else if (uses !== 'nothing') client.config.ref(classes[uses]).catch(() => undefined);
  return opened;
}

function optionsOf(host: SimulatedProcess, { differs, up }: Opening) {
  return {
    client: { ...host.options, ...(differs === 'auth' && { auth: { username: 'other', password: 'pw' } }) },
    config: {
      cache: false as const,
      start: { up },
      ...(differs === 'labels' && { labels: { role: 'other' } }),
      ...(differs === 'instanceId' && { instanceId: 'other' }),
      ...(differs === 'report' && { report: false }),
      [internal]: { connection: differs === 'auth' ? `${host.name} other` : host.name },
    },
  };
}

function openClient(host: SimulatedProcess, opening: Opening): Promise<Opened> {
  const options = optionsOf(host, opening);
  const client = assembleClient({ ...options.client, config: options.config }, host.connect);
  return Promise.resolve({ opening, client, close: () => client.close() });
}

async function openModule(host: SimulatedProcess, opening: Opening): Promise<Opened> {
  const { client, config } = optionsOf(host, opening);
  const options = { ...client, ...config, configService: false as const, [connector]: host.connect };
  const root = { module: class Application {}, imports: [ConclaveModule.forRoot(options)] };
  const application = await NestFactory.createApplicationContext(root, {
    logger: false,
    abortOnError: false,
  });
  return { opening, client: application.get(getConclaveToken()), close: () => application.close() };
}
