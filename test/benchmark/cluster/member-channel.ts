import { GrpcChannel } from '@conclave/grpc';

const requestTimeoutMs = 1_000;
/** Authentication hashes passwords, which is slow on purpose. */
const authTimeoutMs = 30_000;

/**
 * Calls one member, which may stop and start again. After a lost connection the next call opens a new one.
 */
export class MemberChannel {
  private channel: GrpcChannel | undefined;

  constructor(
    private readonly address: string,
    private readonly tls = false,
  ) {}

  async call(path: string, message: Uint8Array, token?: string): Promise<Uint8Array> {
    if (this.channel?.state === 'disconnected') await this.close();
    this.channel ??= this.open();
    const timeoutMs = path.startsWith('/etcdserverpb.Auth/') ? authTimeoutMs : requestTimeoutMs;
    const metadata: Record<string, string> = token === undefined ? {} : { token };
    return (await this.channel.unary(path, message, { timeoutMs, metadata })).message;
  }

  async close(): Promise<void> {
    const { channel } = this;
    this.channel = undefined;
    await channel?.close();
  }

  private open(): GrpcChannel {
    const [host, port] = this.address.split(':');
    return new GrpcChannel({
      target: { host, port: Number(port), ...(this.tls ? { tls: { insecureSkipVerify: true } } : {}) },
    });
  }
}
