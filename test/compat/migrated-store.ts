import { etcdserverpb } from '@conclave/protocol';
import { type MemberProcess } from '../members/member-process.js';
import { Chance } from './chance.js';
import { RpcClient } from './rpc-client.js';

type Fields = Readonly<Record<string, unknown>>;

/** Everything that a client can see of a store, without response headers and remaining TTLs. */
export interface Observation {
  readonly revision: number;
  readonly hashes: readonly Fields[];
  readonly ranges: readonly Fields[];
  readonly compactedRead: number;
  readonly events: readonly unknown[];
  readonly leases: readonly Fields[];
  readonly accounts: readonly Fields[];
  readonly access: Fields;
}

const bytes = (text: string): string => Buffer.from(text, 'latin1').toString('base64');
const allKeys = { key: bytes('\0'), range_end: bytes('\0') };
const leaseIds = ['7', '9223372036854775807'];
const compactedAt = 60;
const reader = '读者';

/** A client of the JSON API, which etcd and Conclave share. Each user's password is `<name> password`. */
export class MigratedStore {
  private token = '';

  constructor(readonly member: MemberProcess) {}

  async seed(): Promise<void> {
    for (const ID of leaseIds) await this.call('lease/grant', { ID, TTL: 3_600 });
    await this.call('kv/put', { key: bytes('k'.repeat(3_000)), value: bytes('long key'), lease: '7' });
    await this.call('kv/put', { key: bytes('\0\xff'), value: bytes('x'.repeat(100_000)) });
    await this.writeHistory(1, 150);
    await this.call('kv/compaction', { revision: compactedAt, physical: true });
    await this.addUser('root');
    await this.addUser(reader);
    await this.call('auth/user/add', { name: 'certificate', options: { no_password: true } });
    for (const name of ['root', 'team']) await this.call('auth/role/add', { name });
    for (const perm of [
      { permType: 'READ', key: bytes('key/'), range_end: bytes('key0') },
      { permType: 'READWRITE', key: bytes('\xfe') },
    ])
      await this.call('auth/role/grant', { name: 'team', perm });
    await this.call('auth/user/grant', { user: 'root', role: 'root' });
    await this.call('auth/user/grant', { user: reader, role: 'team' });
    await this.call('auth/enable', {});
    await this.logIn();
  }

  /** Each transaction changes several keys, so the history needs a tree of several levels. */
  async writeHistory(seed: number, transactions: number): Promise<void> {
    const chance = new Chance(seed);
    for (let done = 0; done < transactions; done++) {
      const names = new Set(Array.from({ length: 8 }, () => `key/${chance.below(60)}`));
      const success = [...names].map((name) => {
        if (chance.chance(0.2)) return { request_delete_range: { key: bytes(name) } };
        const value = bytes(String(done).repeat(chance.below(600)));
        return { request_put: { key: bytes(name), value, lease: chance.pick(['0', '0', ...leaseIds]) } };
      });
      await this.call('kv/txn', { success });
    }
  }

  async addUser(name: string): Promise<void> {
    await this.call('auth/user/add', { name, password: `${name} password`, options: { no_password: false } });
  }

  async logIn(name = 'root'): Promise<void> {
    this.token = '';
    const { token } = await this.call('auth/authenticate', { name, password: `${name} password` });
    this.token = token as string;
  }

  async deleteAllAndCompact(): Promise<void> {
    await this.call('kv/deleterange', allKeys);
    await this.call('kv/compaction', { revision: await this.revision(), physical: true });
  }

  async revision(): Promise<number> {
    const response = await this.post('kv/range', { key: bytes('none') });
    return Number(((await response.json()) as { header: { revision: string } }).header.revision);
  }

  async hashAt(revision: number): Promise<Fields> {
    const { hash, compact_revision } = await this.hashKv(revision);
    return { hash, compact_revision };
  }

  rangeAt(revision: number): Promise<Fields> {
    return this.call('kv/range', { ...allKeys, revision });
  }

  async observe(): Promise<Observation> {
    const revision = await this.revision();
    const revisions = [compactedAt + 1, 77, 100, 131, revision];
    return {
      revision,
      hashes: await Promise.all(revisions.map((at) => this.hashAt(at))),
      ranges: await Promise.all([compactedAt, ...revisions].map((at) => this.rangeAt(at))),
      compactedRead: (await this.post('kv/range', { ...allKeys, revision: compactedAt - 1 })).status,
      events: await this.eventsUpTo(revision),
      leases: await Promise.all(leaseIds.map((ID) => this.lease(ID))),
      accounts: await Promise.all([
        this.call('auth/user/list', {}),
        this.call('auth/role/list', {}),
        this.call('auth/user/get', { name: reader }),
        this.call('auth/role/get', { role: 'team' }),
      ]),
      access: await this.access(),
    };
  }

  /** etcd's JSON API has no route for HashKV. */
  private async hashKv(revision: number): Promise<Fields> {
    const client = new RpcClient(this.member.address);
    const { HashKVRequest, HashKVResponse } = etcdserverpb;
    const path = '/etcdserverpb.Maintenance/HashKV';
    const outcome = await client.call(
      path,
      { revision: BigInt(revision) },
      HashKVRequest,
      HashKVResponse,
      this.token,
    );
    client.close();
    if ('ok' in outcome) return { ...outcome.ok };
    throw new Error(`HashKV at ${revision}: ${outcome.message}`);
  }

  private async lease(ID: string): Promise<Fields> {
    const { grantedTTL, keys } = await this.call('lease/timetolive', { ID, keys: true });
    const { result } = await this.call('lease/keepalive', { ID });
    return { grantedTTL, keys: (keys as string[]).sort(), renewedTtl: (result as Fields)['TTL'] };
  }

  private async access(): Promise<Fields> {
    const user = new MigratedStore(this.member);
    const wrong = await user.post('auth/authenticate', { name: reader, password: 'wrong' });
    await user.logIn(reader);
    const read = await user.post('kv/range', { key: bytes('key/1') });
    const write = await user.post('kv/put', { key: bytes('key/1') });
    return { read: read.status, write: write.status, wrongPassword: wrong.status };
  }

  private async eventsUpTo(revision: number): Promise<unknown[]> {
    const create_request = { ...allKeys, start_revision: compactedAt + 1, prev_kv: true };
    const response = await this.post('watch', { create_request });
    const events: { kv: { mod_revision: string } }[] = [];
    let text = '';
    for await (const part of response.body!.pipeThrough(new TextDecoderStream())) {
      const lines = (text + part).split('\n');
      text = lines.pop()!;
      for (const line of lines)
        events.push(...((JSON.parse(line) as { result: { events?: typeof events } }).result.events ?? []));
      if (Number(events.at(-1)?.kv.mod_revision) === revision) return events;
    }
    throw new Error('the watch ended early');
  }

  private async call(path: string, request: object): Promise<Fields> {
    const response = await this.post(path, request);
    const text = await response.text();
    if (!response.ok) throw new Error(`${this.member.kind} ${path}: ${text}`);
    return { ...(JSON.parse(text) as Fields), header: undefined };
  }

  private post(path: string, request: object): Promise<Response> {
    const headers: Record<string, string> = this.token === '' ? {} : { authorization: this.token };
    return fetch(`${this.member.ownUrl}/v3/${path}`, {
      method: 'POST',
      headers,
      body: JSON.stringify(request),
    });
  }
}
