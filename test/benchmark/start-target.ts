import { setTimeout as delay } from 'node:timers/promises';
import { GrpcChannel } from '@conclave/grpc';
import { etcdserverpb as pb } from '@conclave/protocol';
import { Chance } from '../compat/chance.js';
import { type MemberKind, MemberProcess } from '../members/member-process.js';
import { keyOf } from './key-load.js';
import { type Call, logIn, secure } from './secured-user.js';

const folder = 's';
const prefix = Buffer.from(`${folder}/`);
const value = Buffer.alloc(256, 0x63);

/** Each lane sends one request after the other. */
export interface WriteLoad {
  readonly lanes: number;
  readonly putsPerRequest: number;
}

/** A member that is filled, killed and started again, with its client. */
export class StartTarget {
  private readonly chance = new Chance(1);
  private channel: GrpcChannel | undefined;
  private metadata: Record<string, string> = {};
  private isSecured = false;

  private constructor(private readonly member: MemberProcess) {}

  static async create(kind: MemberKind): Promise<StartTarget> {
    // With this variable, Node 20 parses all root certificates before it runs any program.
    const environment = { NODE_EXTRA_CA_CERTS: undefined };
    const flags = ['--quota-backend-bytes=8589934592'];
    return new StartTarget(await MemberProcess.create(kind, { flags, environment }));
  }

  /** Starts the member. Resolves with the milliseconds until it has answered a linearizable read. */
  async start(): Promise<number> {
    const began = performance.now();
    await this.member.start();
    this.metadata = {};
    if (this.isSecured) this.metadata = { token: await logIn(this.call) };
    const request = pb.RangeRequest.fromPartial({ key: putOf(0).key });
    await this.call('/etcdserverpb.KV/Range', pb.RangeRequest.encode(request).finish());
    return performance.now() - began;
  }

  /** Enables authentication. All further requests are those of a user. */
  async secure(): Promise<void> {
    this.metadata = { token: await secure(this.call, folder) };
    this.isSecured = true;
  }

  async fill(keys: number): Promise<void> {
    let next = 0;
    const lane = async (): Promise<void> => {
      while (next < keys) await this.put(Array.from({ length: Math.min(100, keys - next) }, () => next++));
    };
    await Promise.all(Array.from({ length: 8 }, lane));
  }

  /** Writes random keys, and kills the member while requests are under way. */
  async writeUntilKilled({ lanes, putsPerRequest }: WriteLoad, keys: number, afterMs: number): Promise<void> {
    let isKilled = false;
    const lane = async (): Promise<void> => {
      while (!isKilled) await this.put(Array.from({ length: putsPerRequest }, () => this.chance.below(keys)));
    };
    const writing = Array.from({ length: lanes }, lane);
    // A request that fails before the kill ends the measurement.
    await Promise.race([delay(afterMs), ...writing]).finally(() => (isKilled = true));
    await this.kill();
    await Promise.allSettled(writing);
  }

  async kill(): Promise<void> {
    await this.member.stop('SIGKILL');
    await this.channel?.close();
    this.channel = undefined;
  }

  async remove(): Promise<void> {
    await this.kill();
    await this.member.remove();
  }

  private put(numbers: readonly number[]): Promise<Uint8Array> {
    // A transaction may name a key only once.
    const puts = [...new Set(numbers)].map(putOf);
    if (puts.length === 1) return this.call('/etcdserverpb.KV/Put', pb.PutRequest.encode(puts[0]).finish());
    const success = puts.map((put) => ({ request: { $case: 'request_put' as const, value: put } }));
    return this.call(
      '/etcdserverpb.KV/Txn',
      pb.TxnRequest.encode({ compare: [], success, failure: [] }).finish(),
    );
  }

  private readonly call: Call = async (path, message) => {
    this.channel ??= new GrpcChannel({ target: { host: this.member.host, port: this.member.clientPort } });
    return (await this.channel.unary(path, message, { metadata: this.metadata })).message;
  };
}

/** A key of 32 bytes in the user's folder, with a value of 256 bytes. */
function putOf(number: number): pb.PutRequest {
  const key = keyOf(number);
  prefix.copy(key);
  return pb.PutRequest.fromPartial({ key, value });
}
