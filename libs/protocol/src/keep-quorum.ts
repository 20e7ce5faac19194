/**
 * gRPC metadata of `MemberUpdate`. With the value `true`, a member rejects an update that would cut off a running voter
 * that the quorum needs. etcd ignores it.
 */
export const keepQuorumMetadata = 'conclave-keep-quorum';
