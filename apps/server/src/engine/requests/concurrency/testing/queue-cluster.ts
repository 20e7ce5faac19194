import { Buffer } from 'node:buffer';
import { etcdserverpb as pb, joined, v3electionpb, v3lockpb } from '@conclave/protocol';
import { type TestCluster } from '../../../replica/testing/test-cluster.js';
import { type TestMember } from '../../../replica/testing/test-member.js';
import { type RequestCaller, type ResponseStream } from '../../method.js';

interface Codec<T> {
  fromPartial(fields: NoInfer<Partial<T>>): T;
  encode(message: T): { finish(): Uint8Array };
  decode(bytes: Uint8Array): T;
}

/** A Lock or Campaign call. */
export interface Waiter {
  /** `granted`, or the name or message of the error. Undefined while it waits. */
  outcome: string | undefined;
  cancel(): void;
}

export interface Observer {
  readonly values: string[];
  error: string | undefined;
  /** While true, the stream reports backpressure. */
  isSlow: boolean;
  readonly responses: ResponseStream;
}

export const name = Buffer.from('job');

/** Requests for the lock or election `job` in a cluster with a manual clock. */
export class QueueCluster {
  /** The token of all requests that are not waiters or observers. */
  token: string | undefined;

  constructor(readonly cluster: TestCluster) {}

  /** Sends a request to the leader and waits for its success. */
  async must<T>(method: string, codec: Codec<T>, fields: NoInfer<Partial<T>>): Promise<void> {
    const { leader } = this.cluster;
    const call = leader.call(method, codec, codec.fromPartial(fields), v3lockpb.UnlockResponse, this.token);
    const { error } = await this.cluster.answered(call);
    if (error !== undefined) throw new Error(`${method}: ${error}`);
  }

  async grant(...leases: readonly bigint[]): Promise<void> {
    for (const ID of leases) await this.must('Lease/LeaseGrant', pb.LeaseGrantRequest, { ID, TTL: 600n });
  }

  unlock(lease: bigint): Promise<void> {
    const key = Buffer.from(`job/${lease.toString(16)}`);
    return this.must('/v3lockpb.Lock/Unlock', v3lockpb.UnlockRequest, { key });
  }

  /** Starts a call without running the clock. With a value it is a campaign. */
  start(at: TestMember, lease: bigint, caller: Partial<RequestCaller> = {}, value?: string): Waiter {
    const path = value === undefined ? '/v3lockpb.Lock/Lock' : '/v3electionpb.Election/Campaign';
    const method = at.engine?.methods.get(path);
    if (method?.kind !== 'unary') throw new Error(`${path} is not served`);
    const context: RequestCaller = { token: undefined, requireLeader: false, onCancel: undefined, ...caller };
    const waiter: Waiter = { outcome: undefined, cancel: () => context.onCancel?.() };
    // A LockRequest is a CampaignRequest without a value.
    const request = v3electionpb.CampaignRequest.encode({ name, lease, value: Buffer.from(value ?? '') });
    method.call(request.finish(), context, (error) => {
      if (waiter.outcome !== undefined) throw new Error('a call got two responses');
      waiter.outcome = error === undefined ? 'granted' : (error.reason ?? error.message);
    });
    return waiter;
  }

  /** Starts a call and gives it the time to join the queue. */
  async join(...call: Parameters<QueueCluster['start']>): Promise<Waiter> {
    const waiter = this.start(...call);
    await this.settle();
    return waiter;
  }

  settle(): Promise<void> {
    return this.cluster.run(150);
  }

  async observe(at: TestMember, token?: string): Promise<Observer> {
    const method = at.engine?.methods.get('/v3electionpb.Election/Observe');
    if (method?.kind !== 'stream') throw new Error('Observe is not served');
    const responses: ResponseStream = {
      send(message) {
        const { kv } = v3electionpb.LeaderResponse.decode(Buffer.from(joined(message)));
        observer.values.push(String(kv?.value));
        return !observer.isSlow;
      },
      end: (error) => (observer.error = error?.reason),
      onDrain: undefined,
    };
    const observer: Observer = { values: [], error: undefined, isSlow: false, responses };
    const stream = method.open({ token, requireLeader: false, onCancel: undefined }, responses);
    stream.message(v3electionpb.LeaderRequest.encode({ name }).finish());
    stream.halfClose();
    await this.settle();
    return observer;
  }

  /** The keys of the queue in key order, and the revision. */
  async read(at = this.cluster.leader): Promise<{ keys: string[]; revision: bigint }> {
    const request = pb.RangeRequest.fromPartial({ key: Buffer.from('job/'), range_end: Buffer.from('job0') });
    const call = at.call('KV/Range', pb.RangeRequest, request, pb.RangeResponse, this.token);
    const { answer, error } = await this.cluster.answered(call);
    if (answer?.header === undefined) throw new Error(`KV/Range: ${error}`);
    return { keys: answer.kvs.map(({ key }) => String(key)), revision: answer.header.revision };
  }

  async keys(): Promise<string[]> {
    await this.settle();
    return (await this.read()).keys;
  }

  /** Compacts all history, including the last change of the queue. */
  async compact(): Promise<void> {
    for (let puts = 0; puts < 2; puts++)
      await this.must('KV/Put', pb.PutRequest, { key: Buffer.from('other') });
    const { revision } = await this.read();
    await this.must('KV/Compact', pb.CompactionRequest, { revision, physical: true });
  }
}
