import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { type IncomingHttpHeaders, type IncomingMessage } from 'node:http';
import { type Server } from 'node:net';
import { type HttpPorts, type PortUse } from '../base/shared-report.js';
import { isScrape, probeOf } from './health-probes.js';

interface Port {
  readonly name: string;
  use: PortUse;
}

interface Http2Request {
  readonly stream: { readonly session?: { readonly server?: Server } };
  readonly headers: IncomingHttpHeaders;
}

/** Reports the ports on which HTTP servers of this process listen, now and after each change, until the result is called. */
export function observeHttpPorts(report: (ports: HttpPorts) => void): () => void {
  const ports = new Map<Server | undefined, Port>();
  const changed = (): void => report(Object.fromEntries(ports.values().map(({ name, use }) => [name, use])));

  const onListening = (message: unknown): void => {
    const { server } = message as { readonly server: Server };
    const address = server.address();
    // Only HTTP, HTTPS and HTTP/2 servers have this method. So the socket for lock handovers is left out.
    if (!('setTimeout' in server) || address === null) return;
    ports.set(server, { name: typeof address === 'string' ? address : String(address.port), use: 'idle' });
    server.once('close', () => {
      ports.delete(server);
      changed();
    });
    changed();
  };

  const onRequest = (server: Server | undefined, headers: IncomingHttpHeaders, url = ''): void => {
    const port = ports.get(server);
    if (port === undefined || port.use === 'clients' || isScrape(headers, url)) return;
    const use = probeOf(headers, url, 0) === undefined ? 'clients' : 'probes';
    if (use === port.use) return;
    port.use = use;
    changed();
  };

  const listeners = Object.entries({
    'tracing:net.server.listen:asyncEnd': onListening,
    'http.server.request.start': (message: unknown): void => {
      const { server, request } = message as { readonly server: Server; readonly request: IncomingMessage };
      onRequest(server, request.headers, request.url);
    },
    'http2.server.stream.start': (message: unknown): void => {
      const { stream, headers } = message as Http2Request;
      onRequest(stream.session?.server, headers, headers[':path'] as string | undefined);
    },
  });
  for (const [name, listener] of listeners) subscribe(name, listener);
  changed();
  return () => {
    for (const [name, listener] of listeners) unsubscribe(name, listener);
  };
}
