import { etcdserverpb as pb, v3electionpb as election, v3lockpb as lock } from '@conclave/protocol';
import { expect } from 'vitest';
import { type MemberProcess } from '../members/member-process.js';
import { type Outcome, RpcClient } from './rpc-client.js';

interface Codec<T> {
  fromPartial(fields: NoInfer<Partial<T>>): T;
  encode(message: T): { finish(): Uint8Array };
  decode(bytes: Uint8Array): T;
}

/** Only a failing test waits this long. */
export const patience = { timeout: 15_000, interval: 10 };

export const bytes = (text: string): Buffer => Buffer.from(text, 'latin1');

export function ok<T>(outcome: Outcome<T>): T {
  if (!('ok' in outcome)) throw new Error(`${outcome.code}: ${outcome.message}`);
  return outcome.ok;
}

export const statusOf = (outcome: Outcome<unknown>): string =>
  'ok' in outcome ? 'ok' : `${outcome.code}: ${outcome.message}`;

/** The Lock and Election services of one member, through the reference implementation of gRPC and through JSON. */
export class QueueSubject {
  token: string | undefined;
  readonly client: RpcClient;

  constructor(readonly member: MemberProcess) {
    this.client = new RpcClient(member.address);
  }

  call<Req, Res>(
    path: string,
    request: Codec<Req>,
    fields: NoInfer<Partial<Req>>,
    response: Codec<Res>,
    signal?: AbortSignal,
  ): Promise<Outcome<Res>> {
    return this.client.call(path, request.fromPartial(fields), request, response, this.token, signal);
  }

  /** A call of etcd's own services that must succeed. */
  async must<Req>(method: string, request: Codec<Req>, fields: NoInfer<Partial<Req>>): Promise<void> {
    ok(await this.call(`/etcdserverpb.${method}`, request, fields, lock.UnlockResponse));
  }

  async grant(TTL = 600n, ID = 0n): Promise<bigint> {
    return ok(
      await this.call(
        '/etcdserverpb.Lease/LeaseGrant',
        pb.LeaseGrantRequest,
        { TTL, ID },
        pb.LeaseGrantResponse,
      ),
    ).ID;
  }

  lock(name: string, lease: bigint, signal?: AbortSignal): Promise<Outcome<lock.LockResponse>> {
    return this.call(
      '/v3lockpb.Lock/Lock',
      lock.LockRequest,
      { name: bytes(name), lease },
      lock.LockResponse,
      signal,
    );
  }

  unlock(key: Buffer): Promise<Outcome<lock.UnlockResponse>> {
    return this.call('/v3lockpb.Lock/Unlock', lock.UnlockRequest, { key }, lock.UnlockResponse);
  }

  campaign(
    name: string,
    lease: bigint,
    value: string,
    signal?: AbortSignal,
  ): Promise<Outcome<election.CampaignResponse>> {
    const fields = { name: bytes(name), lease, value: bytes(value) };
    return this.call(
      '/v3electionpb.Election/Campaign',
      election.CampaignRequest,
      fields,
      election.CampaignResponse,
      signal,
    );
  }

  proclaim(
    leader: election.LeaderKey | undefined,
    value: string,
  ): Promise<Outcome<election.ProclaimResponse>> {
    return this.call(
      '/v3electionpb.Election/Proclaim',
      election.ProclaimRequest,
      { leader, value: bytes(value) },
      election.ProclaimResponse,
    );
  }

  resign(leader: election.LeaderKey | undefined): Promise<Outcome<election.ResignResponse>> {
    return this.call(
      '/v3electionpb.Election/Resign',
      election.ResignRequest,
      { leader },
      election.ResignResponse,
    );
  }

  leader(name: string): Promise<Outcome<election.LeaderResponse>> {
    return this.call(
      '/v3electionpb.Election/Leader',
      election.LeaderRequest,
      { name: bytes(name) },
      election.LeaderResponse,
    );
  }

  observe(name: string, signal: AbortSignal): Outcome<election.LeaderResponse>[] {
    return this.client.collect(
      '/v3electionpb.Election/Observe',
      { name: bytes(name) },
      election.LeaderRequest,
      election.LeaderResponse,
      signal,
    );
  }

  async entries(name: string): Promise<pb.RangeResponse['kvs']> {
    const span = { key: bytes(`${name}/`), range_end: bytes(`${name}0`) };
    return ok(await this.call('/etcdserverpb.KV/Range', pb.RangeRequest, span, pb.RangeResponse)).kvs;
  }

  untilLength(name: string, length: number): Promise<void> {
    return expect.poll(() => this.entries(name), patience).toHaveLength(length);
  }

  post(path: string, body: object, signal?: AbortSignal): Promise<Response> {
    return fetch(`${this.member.ownUrl}/v3/${path}`, {
      method: 'POST',
      body: JSON.stringify(body),
      signal: signal ?? null,
    });
  }
}
