import { CenterError } from '@conclave/center-api';
import { type ConclaveClient } from '@conclave/client';
import { type RemoteStore } from '../runtime/runtime.js';
import { isRejection, isUnauthorized } from '../store/store-errors.js';

const probeKey = '/conclave/sessions/probe';

/**
 * Finds out whether one password is still that of its user, without making the store hash it for every request.
 *
 * Conclave and etcd 3.5 report an auth revision, and the result holds until that changes. etcd 3.4 does not, but it
 * rejects a user's auth token after a password change. So a client stays logged in, and the SDK tries the password
 * again whenever its token is rejected.
 */
export class PasswordCheck {
  private client: ConclaveClient | undefined;
  private isAuthDisabled = false;
  private last: { readonly revision: bigint; readonly result: Promise<boolean> } | undefined;
  private probing: Promise<boolean> | undefined;

  constructor(
    private readonly remote: RemoteStore,
    private readonly name: string,
    private readonly password: string,
  ) {}

  /** @param revision The current auth revision, if the store reports one. */
  async isValid(revision: bigint | undefined): Promise<boolean> {
    if (revision === undefined)
      return (this.probing ??= this.probe().finally(() => (this.probing = undefined)));
    if (this.last?.revision !== revision) this.last = { revision, result: this.logInOnce() };
    try {
      return await this.last.result;
    } catch (error) {
      this.last = undefined;
      throw error;
    }
  }

  close(): void {
    void this.client?.close();
    this.client = undefined;
  }

  private async logInOnce(): Promise<boolean> {
    const client = this.connect();
    try {
      return await this.isAccepted(client.cluster.call('userGet', { name: this.name }));
    } finally {
      void client.close();
    }
  }

  /** A read, because etcd checks the revision of a JWT only for requests on keys. */
  private async probe(): Promise<boolean> {
    this.client ??= this.connect();
    let isValid = false;
    try {
      return (isValid = await this.isAccepted(this.client.kv.get(probeKey)));
    } finally {
      if (!isValid) this.close();
    }
  }

  private connect(): ConclaveClient {
    this.isAuthDisabled = false;
    return this.remote.connect({
      auth: { username: this.name, password: this.password },
      onWarning: ({ code }) => (this.isAuthDisabled ||= code === 'auth-not-enabled'),
    });
  }

  private async isAccepted(request: Promise<unknown>): Promise<boolean> {
    try {
      await request;
    } catch (error) {
      if (!isUnauthorized(error)) throw error;
      // The store checks permissions only after it has accepted the credentials.
      if (!isRejection(error, 'PermissionDenied')) return false;
    }
    // Such a store accepts every password.
    if (this.isAuthDisabled) throw authenticationDisabled();
    return true;
  }
}

export function authenticationDisabled(): CenterError {
  const message =
    'authentication is disabled in the store, so --login cannot check passwords; ' +
    'run `conclave auth enable`, or start the center without --login';
  return new CenterError({ code: 'unavailable', message });
}
