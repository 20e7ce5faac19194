import { type LiveEvent } from '@conclave/center-api';
import { basePath } from './base-path.js';
import { browserClock } from './browser-clock.js';
import { queries } from './center.js';
import { LiveQueries } from './live-queries.js';

const pollMs = 5_000;
const reconnectMsMin = 1_000;
const reconnectMsMax = 30_000;

const live = new LiveQueries(queries, browserClock);

/** The environment whose events arrive. Undefined without an open WebSocket, as behind some proxies. */
let connectedEnv: string | undefined;

/** Polls the queries whose events do not arrive, for as long as the console is open. */
export function keepQueriesCurrent(): void {
  window.setInterval(() => {
    if (document.hidden) return;
    const env = connectedEnv;
    live.catchUp(({ meta }) => env === undefined || (meta?.env ?? env) !== env);
  }, pollMs);
  // The reports that follow a user's own action must not wait.
  queries.getMutationCache().subscribe((event) => {
    if (event.type === 'updated' && event.action.type === 'success') live.endPauses();
  });
}

/** Receives the live events of an environment. Returns a function that ends it. */
export function follow(env: string): () => void {
  let socket: WebSocket;
  let isOver = false;
  let retryMs = reconnectMsMin;
  const connect = (): void => {
    const address = new URL(`${basePath}/api/v1/live?env=${encodeURIComponent(env)}`, location.href);
    address.protocol = address.protocol.replace('http', 'ws');
    socket = new WebSocket(address);
    socket.onopen = () => {
      retryMs = reconnectMsMin;
      connectedEnv = env;
      // A change between an earlier request and this moment has caused no event.
      live.catchUp(({ state }) => state.status !== 'error');
    };
    socket.onmessage = ({ data }) => live.receive(JSON.parse(String(data)) as LiveEvent);
    socket.onclose = () => {
      if (isOver) return;
      connectedEnv = undefined;
      // The center also closes the connection when the login ends or its roles change.
      live.catchUp(({ queryKey: [kind] }) => kind === 'session' || kind === 'names');
      window.setTimeout(() => isOver || connect(), retryMs);
      retryMs = Math.min(2 * retryMs, reconnectMsMax);
    };
  };
  connect();
  return () => {
    isOver = true;
    connectedEnv = undefined;
    socket.close();
  };
}
