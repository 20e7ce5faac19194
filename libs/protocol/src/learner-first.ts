/**
 * gRPC metadata of `MemberAdd`. With the value `true`, a cluster of one voter adds the requested voter as a learner, and
 * promotes it once it has caught up. etcd ignores it.
 */
export const learnerFirstMetadata = 'conclave-learner-first';
