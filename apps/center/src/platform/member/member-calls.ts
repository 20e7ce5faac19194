import { Buffer } from 'node:buffer';
import { CenterError } from '@conclave/center-api';
import { GrpcChannel, GrpcError, type Runtime } from '@conclave/grpc';
import { GrpcStatus } from '@conclave/protocol';
import { type Member } from '../runtime/runtime.js';
import { isRejection, RejectedCallError, storeTimeout, storeUnavailable } from '../store/store-errors.js';
import { clientAddressHeader, consoleUserHeader } from './client-address.js';
import { requestClient } from './request-client.js';

const timeoutMs = 8_000;
/** The member would reject a request with these codes again. */
const rejections: ReadonlySet<number> = new Set([
  GrpcStatus.InvalidArgument,
  GrpcStatus.FailedPrecondition,
  GrpcStatus.NotFound,
  GrpcStatus.AlreadyExists,
  GrpcStatus.PermissionDenied,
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
   * @throws RejectedCallError when the member rejects the request; CenterError `unavailable`.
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
      throw failureOfCall(error);
    }
  }

  close(): Promise<void> {
    return this.channel.close();
  }
}

export function failureOfCall(error: GrpcError): CenterError {
  const rejection = new RejectedCallError(error);
  if (rejections.has(error.code) || isRejection(rejection, 'NoSpace')) return rejection;
  if (error.code === GrpcStatus.DeadlineExceeded) return storeTimeout(error);
  if (error.code !== GrpcStatus.ResourceExhausted) return storeUnavailable(error);
  const message = 'too many concurrent logins; retry in a few seconds';
  return new CenterError({ code: 'unavailable', message }, { cause: error });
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
