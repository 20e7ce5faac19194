import { type ClusterMember, type ClusterStatus, type JobStatus } from '@conclave/center-api';

/**
 * Collects the jobs of all centers. The other members report theirs, so this needs no quorum and no write.
 *
 * @param own this center's jobs, which are newer than those in its member's report.
 * @param showsMessages a failure's message can name any team's objects.
 */
export function withJobs(
  status: ClusterStatus,
  own: readonly JobStatus[],
  showsMessages: boolean,
): ClusterStatus {
  const { members, connectedId } = status;
  // The center of a member that is out of service cannot use the store, and the others do its work.
  const inService = members.filter(({ report }) => report?.outOfService === undefined);
  const jobs = inService.flatMap(({ id, name, report }) =>
    (id === connectedId ? own : (report?.jobs ?? [])).map((job) => ({ ...job, member: name })),
  );
  const all = members.some(({ id }) => id === connectedId) ? jobs : [...own, ...jobs];
  return {
    ...status,
    members: members.map(withoutJobs),
    jobs: showsMessages ? all : all.map(withoutMessage),
  };
}

function withoutJobs(member: ClusterMember): ClusterMember {
  if (member.report === undefined) return member;
  const { jobs: _jobs, ...report } = member.report;
  return { ...member, report };
}

function withoutMessage(job: JobStatus): JobStatus {
  const { lastFailure } = job;
  return lastFailure === undefined
    ? job
    : { ...job, lastFailure: { at: lastFailure.at, kind: lastFailure.kind } };
}
