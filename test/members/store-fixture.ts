import { type ClientOptions, type ConclaveClient, createClient } from '@conclave/client';

/** The base of fixtures that run a store. It owns their clients and their cleanup. */
export abstract class StoreFixture {
  private readonly clients: ConclaveClient[] = [];

  /** Stops the processes, and removes their files. */
  protected abstract remove(): Promise<void>;

  async end(): Promise<void> {
    try {
      await this.closeClients();
    } finally {
      await this.remove();
    }
  }

  protected connect(options: ClientOptions): ConclaveClient {
    const client = createClient(options);
    this.clients.push(client);
    return client;
  }

  /** The drain time is short, because the members may have stopped. */
  protected async closeClients(): Promise<void> {
    await Promise.all(this.clients.splice(0).map((client) => client.close({ drain: '1s' })));
  }

  /** Waits for a step of the start, and cleans up if it fails. */
  protected async started(step: Promise<unknown>): Promise<this> {
    try {
      await step;
      return this;
    } catch (error) {
      await this.end();
      throw error;
    }
  }
}
