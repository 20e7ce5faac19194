import { getPriority, setPriority } from 'node:os';
import { etcdserverpb as pb } from '@conclave/protocol';
import { Attacker, Frame, frame, integers, preface, request } from '../../e2e/grpc-interop/attacker.js';

/** What the clients of a crowd do, again and again. */
export type Habit =
  | 'connects and says nothing'
  | 'connects, greets and leaves'
  | 'connects, greets and stays'
  | 'tries passwords'
  | 'asks for large ranges and reads nothing'
  | 'watches and reads nothing'
  | 'sends large values and never their last byte'
  | 'has thousands of requests in flight';

export interface CrowdOptions {
  readonly habit: Habit;
  readonly port: number;
  readonly size: number;
  /** The number of loopback addresses that the crowd comes from. */
  readonly addresses: number;
  /** The crowd ends by itself after this time. */
  readonly seconds: number;
  /** The token of a user, for everything but logins. */
  readonly token: string;
}

/** What happened to a crowd so far. */
export interface CrowdFigures {
  open: number;
  connected: number;
  answered: number;
  closed: number;
  failed: number;
}

/** Each process of a crowd opens a thousand connections a second. Whoever was closed comes again. */
const connectionsPerTick = 100;
const tickMs = 100;
/** A grpc message of this size is announced; the last byte of it never comes. */
const valueBytes = 1_500_000;

const figures: CrowdFigures = { open: 0, connected: 0, answered: 0, closed: 0, failed: 0 };

function message(body: Uint8Array, length = body.length): Buffer {
  const prefix = Buffer.alloc(5);
  prefix.writeUInt32BE(length, 1);
  return Buffer.concat([prefix, body]);
}

const options = JSON.parse(process.argv[2]!) as CrowdOptions;

function call(stream: number, path: string, body: Uint8Array, last = 1): Buffer {
  return Buffer.concat([
    frame(Frame.HEADERS, 4, stream, request(path, 'token', options.token)),
    frame(Frame.DATA, last, stream, message(body)),
  ]);
}

const everything = pb.RangeRequest.encode(
  pb.RangeRequest.fromPartial({ key: Buffer.from('large/'), range_end: Buffer.from('large0') }),
).finish();

/** The windows of a client that would take everything at once. */
const openWindows = [
  frame(Frame.SETTINGS, 0, 0, Buffer.from([0, 4, 0x7f, 0xff, 0xff, 0xff])),
  frame(Frame.WINDOW_UPDATE, 0, 0, integers(0x7fff_0000 - 65_535)),
];

async function behave(client: Attacker, habit: Habit, place: number): Promise<void> {
  if (habit === 'connects and says nothing') return client.closed;
  client.write(preface, ...openWindows);
  switch (habit) {
    case 'connects, greets and leaves':
      await client.until(() => client.sawSettings);
      client.destroy();
      break;
    case 'tries passwords':
      return tryPasswords(client, place);
    case 'asks for large ranges and reads nothing':
      await client.until(() => client.sawSettings);
      client.pause();
      for (let stream = 1; stream < 200; stream += 2)
        client.write(call(stream, '/etcdserverpb.KV/Range', everything));
      break;
    case 'watches and reads nothing':
      await client.until(() => client.sawSettings);
      client.pause();
      for (let stream = 1; stream < 100; stream += 2) client.write(watch(stream));
      break;
    case 'sends large values and never their last byte':
      return sendSlowly(client);
    case 'has thousands of requests in flight':
      return askMuch(client);
    case 'connects, greets and stays':
      break;
  }
  return client.closed;
}

function watch(stream: number): Buffer {
  const create = { key: Buffer.from('large/'), range_end: Buffer.from('large0'), start_revision: 1n };
  const union = { $case: 'create_request', value: create } as const;
  const body = pb.WatchRequest.encode(pb.WatchRequest.fromPartial({ request_union: union })).finish();
  return call(stream, '/etcdserverpb.Watch/Watch', body, 0);
}

async function tryPasswords(client: Attacker, place: number): Promise<void> {
  for (let stream = 1; ; stream += 2) {
    const name = ['root', 'ann', `user-${place}-${stream}`][(place + stream) % 3]!;
    const password = `wrong ${place} ${stream}`;
    const body = pb.AuthenticateRequest.encode({ name, password }).finish();
    client.write(call(stream, '/etcdserverpb.Auth/Authenticate', body));
    await client.until(() => client.ended.delete(stream));
    figures.answered++;
  }
}

async function sendSlowly(client: Attacker): Promise<void> {
  const piece = Buffer.alloc(16_384);
  for (let stream = 1; stream < 512; stream += 2) {
    client.write(frame(Frame.HEADERS, 4, stream, request('/etcdserverpb.KV/Put', 'token', options.token)));
    client.write(frame(Frame.DATA, 0, stream, message(Buffer.alloc(0), valueBytes)));
    for (let sent = 0; sent + piece.length < valueBytes; sent += piece.length)
      client.write(frame(Frame.DATA, 0, stream, piece));
    await client.flushed();
  }
  return client.closed;
}

async function askMuch(client: Attacker): Promise<void> {
  const body = pb.RangeRequest.encode(pb.RangeRequest.fromPartial({ key: Buffer.from('key') })).finish();
  let next = 1;
  for (;;) {
    const batch: Buffer[] = [];
    const first = next;
    for (; next < first + 10_000; next += 2) batch.push(call(next, '/etcdserverpb.KV/Range', body));
    client.write(...batch);
    await client.until(() => client.ended.size >= 2_500);
    figures.answered += client.ended.size;
    client.ended.clear();
  }
}

async function live(place: number): Promise<void> {
  const { habit, port, addresses } = options;
  try {
    const client = await Attacker.connect(port, `127.0.0.${2 + (place % addresses)}`);
    figures.open++;
    figures.connected++;
    await behave(client, habit, place).catch(() => undefined);
    await client.closed;
    figures.open--;
    figures.closed++;
  } catch {
    figures.failed++;
  }
}

/** Keeps the crowd complete: whoever was closed comes again. */
function run(): void {
  const missing = Array.from({ length: options.size }, (_, place) => place);
  const begun = performance.now();
  const timer = setInterval(() => {
    process.stdout.write(`${JSON.stringify(figures)}\n`);
    if (performance.now() - begun > options.seconds * 1_000) {
      clearInterval(timer);
      process.exit(0);
    }
    for (const place of missing.splice(0, connectionsPerTick))
      void live(place).then(() => missing.push(place));
  }, tickMs);
}

// Crowds come from other machines. Here they take what the member and its other clients leave of this one.
setPriority(Math.min(19, getPriority() + 5));
run();
