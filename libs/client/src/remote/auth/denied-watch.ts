import { type etcdserverpb as pb } from '@conclave/protocol';
import { asConclaveError, watchCancelError } from '../../base/error-mapping.js';
import { UnauthorizedError, UnavailableError } from '../../base/errors.js';
import { type StreamObserver } from '../../base/kv-store.js';
import { type Authorization, type Tokens } from './tokens.js';

/** The watch whose answers are examined. */
export interface AuthorizedStream {
  readonly authorization: Authorization | undefined;
  cancel(): void;
}

/**
 * Finds out why a watch was denied. Servers check the token when a watch is created, and cancel the watch if
 * they refuse it. etcd 3.4 then says "permission denied" even when the token has only expired. So the client
 * makes one harmless call with the same token. If that call needed a new token, the watch ends with a
 * retryable error, and its owner opens it again. Otherwise the denial is passed on.
 */
export class DeniedWatch implements StreamObserver<pb.WatchResponse> {
  private stream: AuthorizedStream | undefined;
  private isOver = false;

  constructor(
    private readonly observer: StreamObserver<pb.WatchResponse>,
    private readonly tokens: Tokens,
    /** Makes a call that needs a valid token and no permission. */
    private readonly tryToken: () => Promise<unknown>,
  ) {}

  /** Must be called before the stream delivers anything. */
  observe<S extends AuthorizedStream>(stream: S): S {
    this.stream = stream;
    return stream;
  }

  next(response: pb.WatchResponse): void {
    if (this.isOver) return;
    if (response.canceled && watchCancelError(response.cancel_reason) instanceof UnauthorizedError) {
      void this.examine(response);
    } else {
      this.observer.next(response);
    }
  }

  error(error: Parameters<StreamObserver<pb.WatchResponse>['error']>[0]): void {
    if (this.isOver) return;
    this.isOver = true;
    this.observer.error(error);
  }

  private async examine(response: pb.WatchResponse): Promise<void> {
    const used = this.stream?.authorization;
    const denial = watchCancelError(response.cancel_reason);
    // etcd accepts the harmless call without any token, so that call alone would cause no login.
    if (used !== undefined && denial.reason === 'UserEmpty') this.tokens.discard(used);
    try {
      await this.tryToken();
    } catch (error) {
      this.stream?.cancel();
      return this.error(asConclaveError(error));
    }
    if (this.isOver) return;
    if (used === this.tokens.now() && denial.reason === 'PermissionDenied')
      return this.observer.next(response);
    this.stream?.cancel();
    this.error(new UnavailableError(`the watch reopens with a new token (${denial.message})`));
  }
}
