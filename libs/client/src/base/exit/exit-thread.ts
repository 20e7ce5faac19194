import { Worker } from 'node:worker_threads';
import { type Metadata, type TlsOptions } from '../transport.js';

export const exitThreadName = 'conclave-exit';
export const txnPath = '/etcdserverpb.KV/Txn';
/** Includes the start of the thread and a login on a busy machine. */
const waitMaxMs = 2_000;
/** A silent member delays the attempt at the next one by this time. */
const nextMemberMs = 250;

export interface ExitMember {
  readonly host: string;
  readonly port: number;
  /** Undefined for an unencrypted connection. */
  readonly tls: TlsOptions | undefined;
}

/** How another thread reaches the store of a client. */
export interface ExitRoute {
  /** In the order to try them. */
  readonly members: readonly ExitMember[];
  readonly metadata: Metadata;
  /** An encoded `AuthenticateRequest`, in case the token in `metadata` has expired. */
  readonly login: Uint8Array | undefined;
}

/** An encoded unary call that is safe to repeat. */
export interface ExitCall {
  readonly path: string;
  readonly message: Uint8Array;
  /** True when its sequence continues after an error. */
  readonly mayFail?: boolean;
}

export interface ExitBatch extends ExitRoute {
  /** The sequences run concurrently, and the calls of each in order. */
  readonly sequences: readonly (readonly ExitCall[])[];
  /** A shorter time limit, which begins when the thread runs. */
  readonly limitMs?: number;
}

/** A string, because a bundler would omit a separate file, and can add calls of its own functions to a function's source. */
const source = `
const http2 = require('node:http2');
const { setTimeout: delay } = require('node:timers/promises');
const { batches, done } = require('node:worker_threads').workerData;

function connect({ host, port, tls }) {
  const authority = (host.includes(':') ? '[' + host + ']' : host) + ':' + port;
  if (tls === undefined) return http2.connect('http://' + authority);
  const { ca, cert, key, serverName = host } = tls;
  return http2.connect('https://' + authority, {
    ca,
    cert,
    key,
    rejectUnauthorized: true,
    servername: require('node:net').isIP(serverName) === 0 ? serverName : '',
    checkServerIdentity: (_, peer) => require('node:tls').checkServerIdentity(serverName, peer),
  });
}

function call(session, path, metadata, message) {
  return new Promise((resolve, reject) => {
    const headers = { ':method': 'POST', ':path': path, 'content-type': 'application/grpc' };
    const stream = session.request({ ...headers, te: 'trailers', ...metadata });
    const chunks = [];
    let status;
    stream.on('trailers', (trailers) => (status = trailers['grpc-status']));
    stream.on('data', (chunk) => chunks.push(chunk));
    stream.on('error', reject);
    stream.on('close', () => (status === '0' ? resolve(Buffer.concat(chunks).subarray(5)) : reject()));
    const prefix = Buffer.alloc(5);
    prefix.writeUInt32BE(message.length, 1);
    stream.end(Buffer.concat([prefix, message]));
  });
}

// Reads field 2 of an AuthenticateResponse, whose fields are both length-delimited.
function tokenOf(response) {
  let at = 0;
  const varint = () => {
    const byte = response.readUInt8(at++);
    return byte < 128 ? byte : byte - 128 + 128 * varint();
  };
  for (;;) {
    const field = varint() >> 3;
    const length = varint();
    if (field === 2) return response.toString('utf8', at, at + length);
    at += length;
  }
}

async function callInOrder(session, headers, calls) {
  for (const { path, message, mayFail } of calls)
    await call(session, path, headers, message).catch((error) => mayFail || Promise.reject(error));
}

async function sendTo(member, { sequences, metadata, login }) {
  const session = connect(member).on('error', () => undefined);
  const commitAll = async (headers) => {
    const results = await Promise.allSettled(sequences.map((calls) => callInOrder(session, headers, calls)));
    return results.every(({ status }) => status === 'fulfilled');
  };
  if (await commitAll(metadata)) return true;
  if (login === undefined) return false;
  const { token: _rejected, ...anonymous } = metadata;
  const token = tokenOf(await call(session, '/etcdserverpb.Auth/Authenticate', anonymous, login));
  return commitAll({ ...anonymous, token });
}

async function send(batch) {
  let succeed;
  const success = new Promise((resolve) => (succeed = resolve));
  const attempts = [];
  for (const member of batch.members) {
    const attempt = sendTo(member, batch).then((isSent) => isSent && succeed(true), () => false);
    attempts.push(attempt);
    if (await Promise.race([success, attempt, delay(${nextMemberMs})])) return;
  }
  await Promise.race([success, Promise.all(attempts)]);
}

const sendInTime = (batch) => Promise.race([send(batch), delay(batch.limitMs ?? ${waitMaxMs})]);

Promise.allSettled(batches.map(sendInTime)).then(() => {
  Atomics.store(done, 0, 1);
  Atomics.notify(done, 0);
  // Ends only this thread and its connections. After a signal, the process can continue.
  process.exit();
});
`;

/** Blocks while another thread sends the calls, because the event loop of an exiting process no longer runs. */
export function sendFromThread(batches: readonly ExitBatch[]): void {
  if (batches.length === 0) return;
  const done = new Int32Array(new SharedArrayBuffer(4));
  const workerData = { batches, done };
  // Without flags and variables, the application's preloads do not run again.
  const thread = new Worker(source, { eval: true, name: exitThreadName, workerData, execArgv: [], env: {} });
  thread.on('error', () => undefined).unref();
  Atomics.wait(done, 0, 0, waitMaxMs);
}
