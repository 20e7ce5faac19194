import { spawn } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

export interface Load {
  readonly url: string;
  /** The gRPC path, such as `/etcdserverpb.KV/Put`. */
  readonly path: string;
  /** The encoded request message. */
  readonly message: Uint8Array;
  readonly connections: number;
  readonly streamsPerConnection: number;
  readonly warmUpSeconds: number;
  readonly seconds: number;
  /** The total number of requests. It replaces the duration. */
  readonly requests?: number;
  /** The rate of each connection in requests per second; by default there is no limit. */
  readonly perConnection?: number;
  /** The token of a user. */
  readonly token?: string;
  /** A file that gets a line for each request. */
  readonly logFile?: string;
  /** Aborting ends the run early, and it rejects. */
  readonly signal?: AbortSignal;
}

export interface LoadResult {
  readonly requestsPerSecond: number;
  readonly failed: number;
  /** The number of requests that were answered within the measured time. */
  readonly requests: number;
  readonly meanMs: number;
  readonly maxMs: number;
}

const overdueSeconds = 30;

/** Runs h2load once. It is the client for every server. */
export async function h2load(load: Load): Promise<LoadResult> {
  const folder = mkdtempSync(join(tmpdir(), 'bench-h2load-'));
  const body = join(folder, 'body');
  const prefix = Buffer.alloc(5);
  prefix.writeUInt32BE(load.message.length, 1);
  writeFileSync(body, Buffer.concat([prefix, load.message]));
  try {
    return parse(await run('h2load', flagsOf(load, body), load));
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

/** Sends requests over HTTP/1: GET, or POST with the content of `bodyFile`. */
export async function h1load(
  url: string,
  connections: number,
  requests: number,
  bodyFile?: string,
): Promise<LoadResult> {
  const body = bodyFile === undefined ? [] : ['-d', bodyFile];
  const flags = ['--h1', `-c${connections}`, `-n${requests}`, ...body, url];
  return parse(await run('h2load', flags, { warmUpSeconds: 0, seconds: 0 }));
}

function flagsOf(load: Load, body: string): string[] {
  const { requests, perConnection, logFile, token } = load;
  // Without this limit, a connection whose handshake ends after the measured time sends for ever.
  const limit = `--connection-active-timeout=${Math.ceil(load.warmUpSeconds + load.seconds) + 1}`;
  const duration = [
    limit,
    `--warm-up-time=${Math.round(load.warmUpSeconds * 1000)}ms`,
    `-D${Math.round(load.seconds * 1000)}ms`,
  ];
  return [
    `-c${load.connections}`,
    `-m${load.streamsPerConnection}`,
    ...(requests === undefined ? duration : [`-n${requests}`]),
    ...(perConnection === undefined ? [] : [`--rps=${perConnection}`]),
    ...(logFile === undefined ? [] : [`--log-file=${logFile}`]),
    '-d',
    body,
    '-H',
    'content-type: application/grpc',
    '-H',
    'te: trailers',
    ...(token === undefined ? [] : ['-H', `token: ${token}`]),
    load.url + load.path,
  ];
}

function run(
  command: string,
  args: readonly string[],
  {
    signal,
    requests,
    warmUpSeconds,
    seconds,
  }: Pick<Load, 'signal' | 'requests' | 'warmUpSeconds' | 'seconds'>,
): Promise<string> {
  const timeout =
    requests === undefined ? Math.ceil(warmUpSeconds + seconds + overdueSeconds) * 1000 : undefined;
  return new Promise((resolve, reject) => {
    const child = spawn(command, args, { stdio: ['ignore', 'pipe', 'inherit'], signal, timeout });
    let text = '';
    child.stdout.on('data', (chunk: Buffer) => (text += chunk.toString('utf8')));
    child.once('error', reject);
    child.once('exit', (code) =>
      code === 0 ? resolve(text) : reject(new Error(`${command} ended with ${code ?? 'a signal'}:\n${text}`)),
    );
  });
}

function parse(text: string): LoadResult {
  const rate = /finished in [^,]+, ([\d.]+) req\/s/.exec(text);
  const requests =
    /requests: (\d+) total, .* (\d+) succeeded, (\d+) failed, (\d+) errored, (\d+) timeout/.exec(text);
  const times = /time for request:\s+\S+\s+(\S+)\s+(\S+)/.exec(text);
  if (rate === null || requests === null || times === null)
    throw new Error(`h2load printed something unexpected:\n${text}`);
  return {
    requestsPerSecond: Number(rate[1]),
    requests: Number(requests[2]),
    failed: Number(requests[3]) + Number(requests[4]) + Number(requests[5]),
    maxMs: milliseconds(times[1]),
    meanMs: milliseconds(times[2]),
  };
}

function milliseconds(text: string): number {
  const match = /^([\d.]+)(us|ms|s)$/.exec(text);
  if (match === null) throw new Error(`not a duration: ${text}`);
  const unit = { us: 0.001, ms: 1, s: 1000 }[match[2] as 'us' | 'ms' | 's'];
  return Number(match[1]) * unit;
}
