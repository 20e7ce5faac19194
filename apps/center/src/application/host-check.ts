import { type IncomingMessage } from 'node:http';
import { type Duplex } from 'node:stream';
import { type FastifyInstance } from 'fastify';
import {
  type CenterHostRules,
  isCenterHost,
  misdirectedStatus,
  unknownHostFailure,
} from '../platform/access/host-names.js';

/** Checks the host names of a standalone center's requests. A member checks them before it forwards a request. */
export function checkHostNames(server: FastifyInstance, rules: CenterHostRules): void {
  server.addHook('onRequest', ({ url, headers: { host } }, reply, done) => {
    // Prometheus scrapes by any name.
    if (url === '/metrics' || isCenterHost(host, rules)) done();
    else void reply.code(misdirectedStatus).send(unknownHostFailure(host));
  });
  server.server.prependListener('upgrade', ({ headers }: IncomingMessage, socket: Duplex) => {
    if (!isCenterHost(headers.host, rules)) socket.destroy();
  });
}
