import { type GrpcStatus, type ProtocolErrorName, protocolErrors } from '@conclave/protocol';

const namesByMessage: ReadonlyMap<string, ProtocolErrorName> = new Map([
  ['auth: invalid auth token', 'InvalidAuthToken'],
  ['auth: revision in header is old', 'AuthOldRevision'],
  ['auth: user name is empty', 'UserEmpty'],
  ['auth: permission denied', 'PermissionDenied'],
] as const);

interface Status {
  readonly code: GrpcStatus;
  readonly message: string;
}

/**
 * etcd's Maintenance service reports authentication errors with internal messages and the code Unknown. Returns the
 * status that the other services use for such a message, or undefined for any other message.
 */
export function standardAuthStatus(message: string): Status | undefined {
  const name = namesByMessage.get(message);
  return name === undefined ? undefined : protocolErrors[name];
}
