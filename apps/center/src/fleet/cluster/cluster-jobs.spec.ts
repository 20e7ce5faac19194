import { type ClusterStatus, type JobStatus } from '@conclave/center-api';
import { expect, it } from 'vitest';
import { withJobs } from './cluster-jobs.js';

const own: JobStatus = { name: 'rollouts', state: 'standby' };
const failure = { at: 1, kind: 'permanent' } as const;
const failing: JobStatus = {
  name: 'rollouts',
  state: 'failing',
  lastFailure: { ...failure, message: 'about shop' },
};
const report = { version: '1', commitIndex: 1, appliedIndex: 1, databaseBytes: 1, jobs: [failing] };
const member = (id: string) =>
  ({ id, name: `m${id}`, clientUrls: [], role: 'follower', isReachable: true, report }) as const;
const status: ClusterStatus = {
  connectedId: '1',
  members: [member('1'), member('2')],
  quorum: { voters: 2, reachable: 2, required: 2, hasLeader: true },
  backup: { state: 'never' },
  problems: [],
};

it("lists this center's current jobs and those that the other members report", () => {
  expect(withJobs(status, [own], true).jobs).toEqual([
    { ...own, member: 'm1' },
    { ...failing, member: 'm2' },
  ]);
});

it('hides the messages from everyone but root', () => {
  const shown = withJobs(status, [own], false);
  expect(shown.jobs?.[1].lastFailure).toEqual(failure);
  expect(JSON.stringify(shown)).not.toContain('shop');
});

it('lists the jobs of a standalone center without a member', () => {
  expect(withJobs({ ...status, connectedId: undefined, members: [] }, [own], true).jobs).toEqual([own]);
});

it.each([
  ['1', own],
  ['2', failing],
])('omits the jobs of a member that is out of service, at member %s', (connectedId, job) => {
  const stalled = { ...member('2'), report: { ...report, outOfService: 'stalled' } } as const;
  const { jobs } = withJobs({ ...status, connectedId, members: [member('1'), stalled] }, [job], true);
  expect(jobs).toEqual([{ ...job, member: 'm1' }]);
});
