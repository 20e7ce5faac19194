import { type IncomingMessage } from 'node:http';
import { type Socket } from 'node:net';
import { type ClientConnection, type RequestCaller, tokenIn } from '../engine/requests/method.js';

/** Headers with this prefix carry gRPC metadata. */
const metadataPrefix = 'grpc-metadata-';

/**
 * The caller of a method over HTTP. The token is in the `Authorization` header, with or without `Bearer `. A
 * client certificate is deliberately not used as an identity: a proxy that terminates TLS would lend its own
 * certificate to all clients. The answer to a client that relies on its certificate says so.
 */
export function contextOf({ headers, socket }: IncomingMessage): RequestCaller {
  const authorization = headers.authorization ?? single(headers[`${metadataPrefix}token`]);
  return {
    token: tokenIn(authorization),
    isCertificateIgnored: 'hasCommonName' in socket && socket.hasCommonName === true,
    requireLeader: single(headers[`${metadataPrefix}hasleader`]) === 'true',
    address: socket.remoteAddress,
    program: headers['user-agent'],
    connection: connectionOf(socket),
    onCancel: undefined,
  };
}

const connections = new WeakMap<Socket, ClientConnection>();

function connectionOf(socket: Socket): ClientConnection {
  const known = connections.get(socket);
  if (known !== undefined) return known;
  const connection = {
    get isClosed() {
      return socket.destroyed;
    },
  };
  connections.set(socket, connection);
  return connection;
}

function single(value: string | string[] | undefined): string | undefined {
  return Array.isArray(value) ? value[0] : value;
}

const unitMs: Readonly<Record<string, number>> = {
  H: 3_600_000,
  M: 60_000,
  S: 1_000,
  m: 1,
  u: 1e-3,
  n: 1e-6,
};
/** The longest delay of a timer. A longer deadline is ignored. */
const timerMsMax = 2_147_483_647;

/** The milliseconds of a `Grpc-Timeout` header (`5S`, `100m`); undefined without a relevant one. */
export function timeoutOf({ headers }: IncomingMessage): number | undefined {
  const match = /^(\d{1,8})([HMSmun])$/.exec(single(headers['grpc-timeout']) ?? '');
  if (match === null) return undefined;
  const milliseconds = Number(match[1]) * (unitMs[match[2] ?? ''] ?? Number.NaN);
  return milliseconds > timerMsMax ? undefined : milliseconds;
}
