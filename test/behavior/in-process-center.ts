import { join } from 'node:path';
import { setFlagsFromString } from 'node:v8';
import { type ClientOptions, createClient } from '@conclave/client';
import { grpcTransportOver } from '@conclave/client/internal';
import { nodeRuntime } from '@conclave/grpc';
import {
  type CenterServing,
  type RunningCenter,
  serveCenter,
} from '../../apps/center/src/application/serve-center.js';
import { connectLogin } from '../../apps/center/src/application/standalone-login.js';
import { MemberCalls } from '../../apps/center/src/platform/member/member-calls.js';
import { productVersion } from '../../apps/server/src/start/product-version.js';
import { type CenterSockets } from '../../apps/server/src/supervisor/center-folder.js';
import {
  type CenterSupervisor,
  type CenterSupervisorOptions,
} from '../../apps/server/src/supervisor/center-supervisor.js';

/** Replaces the step in which a supervisor forks `member-center.ts`. Its sockets, proxy and wake-up stay in use. */
export class MemberCenter {
  constructor(private readonly supervisor: CenterSupervisor) {
    supervisor['run'] = async (folder: string) => {
      const starting = this.serve(folder);
      supervisor['process'] = { stop: async () => (await starting).close() };
      await starting;
    };
  }

  async start(): Promise<void> {
    await this.supervisor.ready();
  }

  /** The next request starts a new center, which knows only what is in the store. */
  async discard(): Promise<void> {
    await this.supervisor['process']?.stop();
    this.supervisor['process'] = undefined;
    this.supervisor['socket'] = undefined;
  }

  private serve(folder: string): Promise<RunningCenter> {
    const options = this.supervisor['options'] as CenterSupervisorOptions;
    const { directory = folder, index, history, administratorLink, logger } = options;
    const sockets = this.supervisor['sockets'] as CenterSockets;
    const runtime = { ...nodeRuntime, connect: () => nodeRuntime.connect({ path: sockets.store }) };
    return serve({
      client: createClient({
        endpoints: ['member:2379'],
        transport: grpcTransportOver(runtime),
        auth: 'none',
      }),
      member: new MemberCalls(runtime),
      listen: { path: sockets.http },
      index: index ?? join(folder, 'index.sqlite'),
      keyring: this.supervisor['keyringIn'](directory),
      memberFolder: folder,
      history,
      administratorLink,
      onDefect: (error) => logger.warn('error in the config center', { error: String(error) }),
    });
  }
}

/** Like `conclave center`. @param folder contains the keyring `master.keys`, and receives the index. */
export async function serveStandalone(
  store: ClientOptions,
  folder: string,
  hasLogin: boolean,
): Promise<RunningCenter> {
  const client = createClient(store);
  return serve({
    client,
    member: hasLogin ? await connectLogin(client, store) : undefined,
    listen: { host: '127.0.0.1', port: 0 },
    index: join(folder, 'index.sqlite'),
    keyring: { file: join(folder, 'master.keys') },
    onDefect: (error) => process.stderr.write(`${String(error)}\n`),
  });
}

function serve(serving: Omit<CenterServing, 'version'>): Promise<RunningCenter> {
  const starting = serveCenter({ ...serving, version: productVersion });
  // The center has limited the heap's growth, which would slow down all later specs of this worker.
  setFlagsFromString('--heap-growing-percent=0');
  return starting;
}
