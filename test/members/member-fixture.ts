import { type ClientOptions, type ConclaveClient } from '@conclave/client';
import { MemberProcess, type MemberKind, type MemberProcessOptions } from './member-process.js';
import { StoreFixture } from './store-fixture.js';

/** One running member with its clients. `end` stops everything. */
export class Fixture extends StoreFixture {
  private constructor(readonly member: MemberProcess) {
    super();
  }

  static async start(kind: MemberKind, options: MemberProcessOptions = {}): Promise<Fixture> {
    const member = await MemberProcess.create(kind, options);
    return new Fixture(member).started(member.start());
  }

  get address(): string {
    return this.member.address;
  }

  client(options: Partial<ClientOptions> = {}): ConclaveClient {
    return this.connect({ endpoints: [this.member.url], ...options });
  }

  /** Kills the member like a crash, and starts it again with the same data. */
  async crashAndRestart(whileDown: () => Promise<void> = () => Promise.resolve()): Promise<void> {
    await this.member.stop('SIGKILL');
    await whileDown();
    await this.member.start();
  }

  /** Closes the clients, and deletes all leases and keys. */
  async clear(): Promise<void> {
    await this.closeClients();
    const { kv, leases } = this.client({ requestTimeout: '30s' });
    // A lease may expire first.
    await Promise.allSettled((await leases.list()).map((id) => leases.revoke(id)));
    await kv.delete('', { prefix: true });
    await this.closeClients();
  }

  protected async remove(): Promise<void> {
    await this.member.remove();
  }
}
