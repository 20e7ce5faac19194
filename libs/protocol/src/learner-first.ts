/**
 * gRPC metadata of `MemberAdd`. With the value `true`, a cluster of one voter adds the requested voter as a learner, and
 * promotes it once it has caught up. etcd and Conclave up to 0.4.0 ignore it.
 */
export const learnerFirstMetadata = 'conclave-learner-first';
