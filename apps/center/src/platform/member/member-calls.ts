import { Buffer } from 'node:buffer';
import { CenterError } from '@conclave/center-api';
import { GrpcChannel, GrpcError, type Runtime } from '@conclave/grpc';
import { GrpcStatus } from '@conclave/protocol';
import { type Member } from '../runtime/runtime.js';
import { storeAway } from '../store/store-away.js';
import { clientAddressHeader, consoleUserHeader } from './client-address.js';
import { requestClient } from './request-client.js';

const timeoutMs = 8_000;
/** The errors with which the member refuses a request for good. */
const refusals: ReadonlySet<number> = new Set([
  GrpcStatus.InvalidArgument,
  GrpcStatus.FailedPrecondition,
  GrpcStatus.NotFound,
  GrpcStatus.AlreadyExists,
]);

/**
 * Calls methods of the member that this config center belongs to, over their private connection. The member lets
 * these calls in as its own.
 */
export class MemberCalls implements Member {
  readonly isPresent = true;
  private readonly channel: GrpcChannel;

  constructor(runtime: Runtime) {
    this.channel = new GrpcChannel({ target: { host: 'member', port: 2379 } }, runtime);
  }

  /**
   * @param address The address of the client for whom the call is made.
   * @throws RefusedCallError when the member refuses the request; CenterError `unavailable`.
   */
  async call(path: string, request: Uint8Array, address?: string): Promise<Uint8Array> {
    const client = requestClient.getStore();
    const from = address ?? client?.address;
    const metadata = {
      ...(from === undefined ? {} : { [clientAddressHeader]: from }),
      ...(client?.user === undefined
        ? {}
        : { [consoleUserHeader]: Buffer.from(client.user).toString('base64') }),
    };
    try {
      return (await this.channel.unary(path, request, { timeoutMs, metadata })).message;
    } catch (error) {
      if (!(error instanceof GrpcError)) throw error;
      if (refusals.has(error.code)) throw new RefusedCallError(error);
      const isBusy = error.code === GrpcStatus.ResourceExhausted;
      const message = isBusy ? 'too many concurrent logins; retry in a few seconds' : storeAway;
      throw new CenterError({ code: 'unavailable', message }, { cause: error });
    }
  }

  close(): Promise<void> {
    return this.channel.close();
  }
}

/** The member of a standalone center without `--login`. */
export const noMember: Member = {
  isPresent: false,
  call: () => {
    const message =
      'this standalone config center cannot manage users; start it with --login, or use `conclave user` and `conclave role`';
    return Promise.reject(new CenterError({ code: 'invalid', message }));
  },
};

/** The member has refused a request, and would refuse it again. The message is that of the store. */
export class RefusedCallError extends CenterError {
  readonly status: GrpcStatus;

  constructor(error: Pick<GrpcError, 'code' | 'message'>) {
    const text = error.message.replace(/^(?:etcdserver|conclave): /, '');
    super({ code: 'invalid', message: `the store rejected the request: ${text}` }, { cause: error });
    this.status = error.code;
  }
}
