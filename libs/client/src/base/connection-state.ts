/** The state of the client's connection to the cluster. Times are milliseconds since the Unix epoch. */
export type ConnectionState =
  | { readonly kind: 'idle' }
  | {
      readonly kind: 'connecting';
      readonly attempt: number;
      readonly nextRetryAt?: number;
      /** The error of the previous attempt. */
      readonly lastError?: Error;
    }
  | {
      readonly kind: 'connected';
      readonly endpoint: string;
      /** Like `revision` and `raftTerm`, it is 0n if the member has denied its status before the login. */
      readonly clusterId: bigint;
      /** The revision that the member had applied when the connection was established. */
      readonly revision: bigint;
      readonly raftTerm: bigint;
    }
  /** The connection was lost. Locks and leases stay valid until their local deadline. */
  | { readonly kind: 'suspended'; readonly since: number; readonly lastError: Error }
  | { readonly kind: 'closed' };
