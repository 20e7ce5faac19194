/**
 * gRPC metadata of `MemberUpdate`. With the value `true`, a member rejects an update that would cut off a running voter
 * that the quorum needs. etcd and Conclave up to 0.5.0 ignore it.
 */
export const keepQuorumMetadata = 'conclave-keep-quorum';
