import { type ClientStream, GrpcChannel } from '@conclave/grpc';
import { type Order } from './job.js';

/** A connection that leaves answers encoded, so that a job of the server costs its client little. */
export class Wire {
  private readonly channel: GrpcChannel;
  private readonly metadata: Record<string, string>;

  constructor({ address, token }: Pick<Order, 'address' | 'token'>) {
    const [host, port] = address.split(':');
    this.channel = new GrpcChannel({ target: { host, port: Number(port) }, maxReceiveBytes: 2 ** 30 });
    this.metadata = token === undefined ? {} : { token };
  }

  /** Opens the connection with an empty transaction, which needs no permission. */
  async connected(): Promise<this> {
    await this.call('/etcdserverpb.KV/Txn', new Uint8Array());
    return this;
  }

  async call(path: string, request: Uint8Array): Promise<Uint8Array> {
    return (await this.channel.unary(path, request, { metadata: this.metadata })).message;
  }

  stream(path: string): ClientStream {
    return this.channel.stream(path, { metadata: this.metadata });
  }

  close(): Promise<void> {
    return this.channel.close();
  }
}
