import { Buffer } from 'node:buffer';
import { authpb, etcdserverpb as pb } from '@conclave/protocol';
import { expect } from 'vitest';
import { type EngineOptions } from '../../../engine-options.js';
import { TestCluster } from '../../../replica/testing/test-cluster.js';
import { type TestMember } from '../../../replica/testing/test-member.js';
import { type AppReport } from '../usage-reporter.js';

export const quotaBytes = 2_000_000;
export const limits: EngineOptions['limits'] = {
  maxRequestBytes: 50_000,
  maxTxnOps: 128,
  quotaBackendBytes: quotaBytes,
  minLeaseTtlSeconds: 2,
};

interface Codec<T> {
  fromPartial(fields: object): T;
  encode(message: T): { finish(): Uint8Array };
  decode(bytes: Uint8Array): T;
}

/** A cluster with a small quota. Writes resolve with their error, or undefined. */
export class SmallStore {
  private readonly tokens = new Map<string, string>();

  private constructor(readonly cluster: TestCluster) {}

  static async start(options: Partial<EngineOptions> = {}, size = 1): Promise<SmallStore> {
    const defaults = { limits, spaceDirectory: '/data/db', authTokenTtlSeconds: 3_600 };
    return new SmallStore(await TestCluster.found(size, { ...defaults, ...options }));
  }

  get member(): TestMember {
    return this.cluster.member(1n);
  }

  get status(): pb.StatusResponse {
    return this.member.call(
      'Maintenance/Status',
      pb.StatusRequest,
      {},
      pb.StatusResponse,
      this.tokens.get('root'),
    ).answer!;
  }

  get usedFraction(): number {
    return Number(this.status.dbSizeInUse) / quotaBytes;
  }

  get alarms(): readonly string[] {
    return this.member.engine!.state.alarms();
  }

  usageOf(app: string): AppReport | undefined {
    return this.member.engine!.state.usage().apps.find((each) => each.app === app);
  }

  /** Each app may write its scope, its reports, and below `shared/`. */
  async secure(...apps: readonly string[]): Promise<void> {
    for (const app of ['root', ...apps]) {
      const name = userOf(app);
      await this.call('root', 'Auth/UserAdd', pb.AuthUserAddRequest, { name, password: 'p' });
      await this.call('root', 'Auth/RoleAdd', pb.AuthRoleAddRequest, { name });
      await this.call('root', 'Auth/UserGrantRole', pb.AuthUserGrantRoleRequest, { user: name, role: name });
      for (const path of [`/conclave/scopes/dev/${app}`, `/conclave/instances/dev/${app}`, 'shared']) {
        const perm = {
          permType: authpb.Permission_Type.READWRITE,
          key: Buffer.from(`${path}/`),
          range_end: Buffer.from(`${path}0`),
        };
        await this.call('root', 'Auth/RoleGrantPermission', pb.AuthRoleGrantPermissionRequest, {
          name,
          perm,
        });
      }
    }
    expect(await this.call('root', 'Auth/AuthEnable', pb.AuthEnableRequest, {})).toBeUndefined();
    await this.logIn(['root', ...apps]);
  }

  async call<T>(app: string, method: string, codec: Codec<T>, fields: object): Promise<string | undefined> {
    const call = this.member.call(
      method,
      codec,
      codec.fromPartial(fields),
      pb.CompactionResponse,
      this.tokens.get(app),
    );
    return (await this.cluster.answered(call)).error;
  }

  /** Retries under backpressure, as the SDK does. */
  async put(app: string, key: string, bytes: number): Promise<string | undefined> {
    const error = await this.call(app, 'KV/Put', pb.PutRequest, {
      key: Buffer.from(key),
      value: Buffer.alloc(bytes),
    });
    if (error !== 'RequestTooManyRequests') return error;
    await this.cluster.run(50);
    return this.put(app, key, bytes);
  }

  /** Writes until the first error. The memory backend counts unflushed rows twice, so each write is flushed. */
  async fill(app: string, keyOf: (at: number) => string, bytes = 10_000): Promise<string | undefined> {
    for (let at = 0; at * bytes < 2 * quotaBytes; at++) {
      const error = await this.put(app, keyOf(at), bytes);
      if (error !== undefined) return error;
      await this.flush();
    }
    return undefined;
  }

  async compact(): Promise<void> {
    await this.call('root', 'KV/Compact', pb.CompactionRequest, { revision: this.status.header!.revision });
    await this.cluster.run(1_000);
  }

  async hasRevision(revision: bigint): Promise<boolean> {
    return (
      (await this.call('root', 'KV/Range', pb.RangeRequest, { key: Buffer.from('k'), revision })) ===
      undefined
    );
  }

  async restart(options: Partial<EngineOptions> = {}): Promise<void> {
    await this.flush();
    this.member.kill();
    await this.cluster.restart(this.member, options);
    await this.cluster.run(3_000);
    await this.logIn([...this.tokens.keys()]);
  }

  async flush(): Promise<void> {
    await this.call('root', 'Maintenance/Defragment', pb.DefragmentRequest, {});
  }

  private async logIn(apps: readonly string[]): Promise<void> {
    for (const app of apps) {
      const request = { name: userOf(app), password: 'p' };
      const call = this.member.call(
        'Auth/Authenticate',
        pb.AuthenticateRequest,
        request,
        pb.AuthenticateResponse,
      );
      this.tokens.set(app, (await this.cluster.answered(call)).answer!.token);
    }
  }
}

function userOf(app: string): string {
  return app === 'root' ? app : `${app}@dev/k1`;
}
