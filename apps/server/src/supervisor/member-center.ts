// The process of a member's config center. It ends when the member does.
import { MemberCalls, serveCenter } from '@conclave/center';
import { createClient } from '@conclave/client';
import { grpcTransportOver } from '@conclave/client/internal';
import { nodeRuntime } from '@conclave/grpc';
import { openCenterSockets } from './center-folder.js';
import { placeVariable, resignMessage, type RunningCenter, type CenterReport } from './running-center.js';

const { folder, publicHosts, version, history, index, keyring, proxy, certificates, administratorLink } =
  JSON.parse(process.env[placeVariable] ?? '') as RunningCenter;

function report(message: CenterReport): void {
  if (process.connected) process.send?.(message);
}

// Ctrl-C in a terminal reaches every process. This one ignores it, because the member ends it in order.
process.on('SIGINT', () => undefined);
process.on('disconnect', () => process.exit(0));
// The member may have ended while this program was loaded. Then there is no such event any more.
if (!process.connected) process.exit(0);

// The main thread responds, so that a blocked event loop stops the heartbeat.
let heartbeat = (): CenterReport => ({ kind: 'heartbeat' });
process.on('message', () => report(heartbeat()));

const sockets = openCenterSockets(folder);
process.on('exit', () => sockets.release());
const runtime = {
  ...nodeRuntime,
  connect: () => nodeRuntime.connect({ path: sockets.store }),
};
const client = createClient({
  endpoints: ['member:2379'],
  transport: grpcTransportOver(runtime),
  // The member lets its own config center in. A login in the environment is for somebody else.
  auth: 'none',
});
const onDefect = (error: unknown): void =>
  report({ kind: 'defect', error: error instanceof Error ? (error.stack ?? error.message) : String(error) });
const center = await serveCenter({
  client,
  member: new MemberCalls(runtime),
  ...(administratorLink === undefined ? {} : { administratorLink }),
  listen: { path: sockets.http },
  publicHosts,
  version,
  history,
  index,
  memberFolder: folder,
  keyring,
  proxy,
  certificates,
  onDefect,
});
process.on('SIGTERM', () => void center.close().finally(() => process.exit(0)));
heartbeat = () => ({ kind: 'heartbeat', jobs: center.jobs(), samples: center.samples() });
process.on('message', (message) => {
  if (message === resignMessage) report({ kind: 'resigned', leases: center.resign().map(String) });
});
report({ kind: 'ready' });
