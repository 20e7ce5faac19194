import { GrpcStatus } from '@conclave/grpc/status';

/** One row of the table of errors: the gRPC code and the exact message that clients match on. */
export interface ProtocolErrorRow {
  readonly code: GrpcStatus;
  readonly message: string;
}

/**
 * Every error of an etcd v3 server, by etcd's own name. Clients (etcdctl, clientv3) recognize an error by its message
 * text, so the texts are part of the wire contract and must stay byte-exact.
 */
export const protocolErrors = {
  /** A range, put, delete or comparison has an empty key. Watches accept one. */
  EmptyKey: { code: GrpcStatus.InvalidArgument, message: 'etcdserver: key is not provided' },
  /** `ignore_value` or `ignore_lease` is set for a missing key, or a transaction has an empty operation. */
  KeyNotFound: { code: GrpcStatus.InvalidArgument, message: 'etcdserver: key not found' },
  /** A put has both `ignore_value` and a value. */
  ValueProvided: { code: GrpcStatus.InvalidArgument, message: 'etcdserver: value is provided' },
  /** A put has both `ignore_lease` and a lease. */
  LeaseProvided: { code: GrpcStatus.InvalidArgument, message: 'etcdserver: lease is provided' },
  /**
   * A transaction's conditions or one of its branches exceed `--max-txn-ops`. A nested one gets what its parent leaves.
   */
  TooManyOps: { code: GrpcStatus.InvalidArgument, message: 'etcdserver: too many operations in txn request' },
  /** One branch of a transaction puts a key twice, or both puts and deletes it. */
  DuplicateKey: {
    code: GrpcStatus.InvalidArgument,
    message: 'etcdserver: duplicate key given in txn request',
  },
  /** The `client-api-version` metadata is not valid UTF-8. */
  InvalidClientAPIVersion: {
    code: GrpcStatus.InvalidArgument,
    message: 'etcdserver: invalid client api version',
  },
  /** The sort order or target is unknown. */
  InvalidSortOption: { code: GrpcStatus.InvalidArgument, message: 'etcdserver: invalid sort option' },
  /** A read, compaction, hash or watch requests a compacted revision. */
  Compacted: {
    code: GrpcStatus.OutOfRange,
    message: 'etcdserver: mvcc: required revision has been compacted',
  },
  /** The requested revision is newer than the current one. */
  FutureRev: {
    code: GrpcStatus.OutOfRange,
    message: 'etcdserver: mvcc: required revision is a future revision',
  },
  /** The storage quota is exceeded, or the NOSPACE alarm is active. */
  NoSpace: { code: GrpcStatus.ResourceExhausted, message: 'etcdserver: mvcc: database space exceeded' },
  /** A put or a revoke names an unknown lease. */
  LeaseNotFound: { code: GrpcStatus.NotFound, message: 'etcdserver: requested lease not found' },
  /** A grant requests an ID that is in use. */
  LeaseExist: { code: GrpcStatus.FailedPrecondition, message: 'etcdserver: lease already exists' },
  /** The TTL exceeds 9,000,000,000 seconds. */
  LeaseTTLTooLarge: { code: GrpcStatus.OutOfRange, message: 'etcdserver: too large lease TTL' },
  /** The watch stream was cancelled. */
  WatchCanceled: { code: GrpcStatus.Canceled, message: 'etcdserver: watch canceled' },
  MemberExist: { code: GrpcStatus.FailedPrecondition, message: 'etcdserver: member ID already exist' },
  PeerURLExist: { code: GrpcStatus.FailedPrecondition, message: 'etcdserver: Peer URLs already exists' },
  /** The membership change would leave too few started members. It is sent with the code Unknown. */
  MemberNotEnoughStarted: {
    code: GrpcStatus.FailedPrecondition,
    message: 'etcdserver: re-configuration failed due to not enough started members',
  },
  MemberBadURLs: { code: GrpcStatus.InvalidArgument, message: 'etcdserver: given member URLs are invalid' },
  /** The member ID is unknown or was removed. */
  MemberNotFound: { code: GrpcStatus.NotFound, message: 'etcdserver: member not found' },
  MemberNotLearner: {
    code: GrpcStatus.FailedPrecondition,
    message: 'etcdserver: can only promote a learner member',
  },
  /** The learner has less than 90% of the leader's log. */
  LearnerNotReady: {
    code: GrpcStatus.FailedPrecondition,
    message: 'etcdserver: can only promote a learner member which is in sync with leader',
  },
  /** The change would exceed `--max-learners` (default 1). */
  TooManyLearners: {
    code: GrpcStatus.FailedPrecondition,
    message: 'etcdserver: too many learner members in cluster',
  },
  ClusterIDMismatch: { code: GrpcStatus.FailedPrecondition, message: 'etcdserver: cluster ID mismatch' },
  /** The encoded request exceeds `--max-request-bytes` (default 1.5 MiB). */
  RequestTooLarge: { code: GrpcStatus.InvalidArgument, message: 'etcdserver: request is too large' },
  /** More than 5,000 committed entries are not applied yet. It is sent with the code Unknown. */
  RequestTooManyRequests: { code: GrpcStatus.ResourceExhausted, message: 'etcdserver: too many requests' },
  /** Enabling authentication requires the user `root`. */
  RootUserNotExist: { code: GrpcStatus.FailedPrecondition, message: 'etcdserver: root user does not exist' },
  /** Enabling authentication requires that the user `root` has the role `root`. */
  RootRoleNotExist: {
    code: GrpcStatus.FailedPrecondition,
    message: 'etcdserver: root user does not have root role',
  },
  UserAlreadyExist: { code: GrpcStatus.FailedPrecondition, message: 'etcdserver: user name already exists' },
  /** Authentication is enabled and the request has no token, or a new user has an empty name. */
  UserEmpty: { code: GrpcStatus.InvalidArgument, message: 'etcdserver: user name is empty' },
  UserNotFound: { code: GrpcStatus.FailedPrecondition, message: 'etcdserver: user name not found' },
  RoleAlreadyExist: { code: GrpcStatus.FailedPrecondition, message: 'etcdserver: role name already exists' },
  RoleNotFound: { code: GrpcStatus.FailedPrecondition, message: 'etcdserver: role name not found' },
  RoleEmpty: { code: GrpcStatus.InvalidArgument, message: 'etcdserver: role name is empty' },
  /** The username or password is invalid. */
  AuthFailed: {
    code: GrpcStatus.InvalidArgument,
    message: 'etcdserver: authentication failed, invalid user ID or password',
  },
  /** A request to grant a permission contains none. */
  PermissionNotGiven: { code: GrpcStatus.InvalidArgument, message: 'etcdserver: permission not given' },
  /** The user's roles do not permit the request. */
  PermissionDenied: { code: GrpcStatus.PermissionDenied, message: 'etcdserver: permission denied' },
  RoleNotGranted: {
    code: GrpcStatus.FailedPrecondition,
    message: 'etcdserver: role is not granted to the user',
  },
  PermissionNotGranted: {
    code: GrpcStatus.FailedPrecondition,
    message: 'etcdserver: permission is not granted to the role',
  },
  /** A client tried to authenticate while authentication is disabled. */
  AuthNotEnabled: {
    code: GrpcStatus.FailedPrecondition,
    message: 'etcdserver: authentication is not enabled',
  },
  /** The auth token is unknown or has expired. */
  InvalidAuthToken: { code: GrpcStatus.Unauthenticated, message: 'etcdserver: invalid auth token' },
  /**
   * The request would remove the root user or role while authentication is enabled, or has an invalid permission range.
   */
  InvalidAuthMgmt: { code: GrpcStatus.InvalidArgument, message: 'etcdserver: invalid auth management' },
  /** Users or roles have changed since the token was issued. Authenticate again. */
  AuthOldRevision: { code: GrpcStatus.InvalidArgument, message: 'etcdserver: revision of auth store is old' },
  /** The request requires a leader (`hasleader: true`), and there is none. Streams close after 3 election timeouts. */
  NoLeader: { code: GrpcStatus.Unavailable, message: 'etcdserver: no leader' },
  /** MoveLeader was sent to a member that is not the leader. */
  NotLeader: { code: GrpcStatus.FailedPrecondition, message: 'etcdserver: not leader' },
  /** The leader changed during a linearizable read or a lease TTL lookup. */
  LeaderChanged: { code: GrpcStatus.Unavailable, message: 'etcdserver: leader changed' },
  /** The cluster does not support the request. etcd 3.5 and earlier send the code Unavailable. */
  NotCapable: { code: GrpcStatus.FailedPrecondition, message: 'etcdserver: not capable' },
  Stopped: { code: GrpcStatus.Unavailable, message: 'etcdserver: server stopped' },
  /** The request took longer than 5 s plus two election timeouts (7 s by default). */
  Timeout: { code: GrpcStatus.Unavailable, message: 'etcdserver: request timed out' },
  TimeoutDueToLeaderFail: {
    code: GrpcStatus.Unavailable,
    message: 'etcdserver: request timed out, possibly due to previous leader failure',
  },
  TimeoutDueToConnectionLost: {
    code: GrpcStatus.Unavailable,
    message: 'etcdserver: request timed out, possibly due to connection lost',
  },
  TimeoutWaitAppliedIndex: {
    code: GrpcStatus.Unavailable,
    message: 'etcdserver: request timed out, waiting for the applied index took too long',
  },
  /** A membership change needs peers that have been connected for at least 5 s. */
  Unhealthy: { code: GrpcStatus.Unavailable, message: 'etcdserver: unhealthy cluster' },
  /** The CORRUPT alarm is active, so key and lease writes, and reads through the log, are rejected. */
  Corrupt: { code: GrpcStatus.DataLoss, message: 'etcdserver: corrupt cluster' },
  /**
   * A learner serves only serializable ranges, status and snapshots. etcd 3.5 and earlier send the code Unavailable.
   */
  NotSupportedForLearner: {
    code: GrpcStatus.FailedPrecondition,
    message: 'etcdserver: rpc not supported for learner',
  },
  /** The target of a leadership transfer is unknown or a learner. */
  BadLeaderTransferee: { code: GrpcStatus.FailedPrecondition, message: 'etcdserver: bad leader transferee' },
  WrongDowngradeVersionFormat: {
    code: GrpcStatus.InvalidArgument,
    message: 'etcdserver: wrong downgrade target version format',
  },
  InvalidDowngradeTargetVersion: {
    code: GrpcStatus.InvalidArgument,
    message: 'etcdserver: invalid downgrade target version',
  },
  ClusterVersionUnavailable: {
    code: GrpcStatus.FailedPrecondition,
    message: 'etcdserver: cluster version not found during downgrade',
  },
  DowngradeInProcess: {
    code: GrpcStatus.FailedPrecondition,
    message: 'etcdserver: cluster has a downgrade job in progress',
  },
  NoInflightDowngrade: {
    code: GrpcStatus.FailedPrecondition,
    message: 'etcdserver: no inflight downgrade job',
  },
  Canceled: { code: GrpcStatus.Canceled, message: 'etcdserver: request canceled' },
  DeadlineExceeded: { code: GrpcStatus.DeadlineExceeded, message: 'etcdserver: context deadline exceeded' },
} as const satisfies Record<string, ProtocolErrorRow>;

/** The name of a row in {@link protocolErrors}. */
export type ProtocolErrorName = keyof typeof protocolErrors;

const namesByMessage = new Map<string, ProtocolErrorName>(
  (Object.keys(protocolErrors) as ProtocolErrorName[]).map((name) => [protocolErrors[name].message, name]),
);

/** The row that a received status message belongs to, or undefined when etcd does not name such an error. */
export function protocolErrorNamed(message: string): ProtocolErrorName | undefined {
  return namesByMessage.get(message);
}

/** Begins the message with which a nearly full store rejects one app's write. etcd has no such error. */
export const appLimitMessage = 'conclave: app storage limit reached';
