/** One member's recent rejected logins of one existing user. Members exchange this as JSON. */
export interface LoginRejections {
  readonly user: string;
  readonly count: number;
  readonly firstAt: number;
  readonly lastAt: number;
  /** The latest first. */
  readonly addresses: readonly { readonly address: string; readonly at: number }[];
}

/** A member serves those of all reachable members at this path, only on the private socket of its center. */
export const loginRejectionsPath = '/conclave.Monitoring/RejectedLogins';
