import { clusterIssues, type MemberBackup, type MemberReport } from '@conclave/center-api';
import { expect, it } from 'vitest';
import { type ObservedCluster, type ObservedMember } from './cluster-source.js';
import { clusterStatusOf } from './cluster-status.js';

const unreachable = (id: string): ObservedMember => ({
  id,
  name: `m${id}`,
  clientUrls: [],
  isLearner: false,
  isReachable: false,
});

function running(id: string, report: Partial<MemberReport> = {}): ObservedMember {
  const defaults = { version: '1', commitIndex: 10, appliedIndex: 10, databaseBytes: 0, quotaBytes: 1_000 };
  return { ...unreachable(id), isReachable: true, report: { ...defaults, ...report } };
}

const statusOf = (members: readonly ObservedMember[], rest: Partial<ObservedCluster> = {}) =>
  clusterStatusOf({ leaderId: '1', members, alarms: [], ...rest });

it('excludes learners from the quorum', () => {
  const { quorum } = statusOf([
    running('1'),
    running('2'),
    unreachable('3'),
    { ...running('4'), isLearner: true },
  ]);
  expect(quorum).toEqual({ voters: 3, reachable: 2, required: 2, hasLeader: true });
});

it('names a member that is out of service, with the cause', () => {
  const { quorum, problems } = statusOf([running('1'), running('2'), running('3', { outOfService: 'full' })]);
  expect(problems).toEqual([{ kind: 'out-of-service', member: 'm3', cause: 'full' }]);
  expect(quorum).toMatchObject({ reachable: 3, outOfService: 1 });
});

it('reports no lost leader while another member has one', () => {
  const members = [running('1'), running('2', { leaderId: '3' }), unreachable('3')];
  expect(clusterStatusOf({ members, alarms: [] }).problems).toEqual([{ kind: 'unreachable', member: 'm3' }]);
});

it('sorts members by name, and measures lag against the highest commit index', () => {
  const behind = running('10', { commitIndex: 4, appliedIndex: 3 });
  const { members } = statusOf([behind, unreachable('2'), running('1'), { ...unreachable('f'), name: '' }]);
  expect(members.map(({ name, role, lag }) => [name, role, lag])).toEqual([
    ['f', 'follower', undefined],
    ['m1', 'leader', 0],
    ['m2', 'follower', undefined],
    ['m10', 'follower', 7],
  ]);
});

it.each([
  [{ databaseBytes: 799 }, []],
  [{ databaseBytes: 800 }, [{ kind: 'quota', member: 'm1', percent: 80 }]],
  [{ databaseBytes: 800, quotaBytes: 0 }, []],
])('warns from 80%% of the quota: %j', (report, problems) => {
  expect(statusOf([running('1', report)]).problems).toEqual(problems);
});

it('reports space once, and the most severe problem first', () => {
  const members = [
    running('1', { databaseBytes: 900 }),
    running('2', { databaseBytes: 950 }),
    unreachable('3'),
  ];
  expect(statusOf(members).problems).toEqual([
    { kind: 'unreachable', member: 'm3' },
    { kind: 'quota', member: 'm2', percent: 95 },
  ]);
  const alarms = [
    { memberId: '1', kind: 'NOSPACE' },
    { memberId: '2', kind: 'NOSPACE' },
    { memberId: 'ab', kind: 'CORRUPT' },
  ];
  expect(clusterStatusOf({ members, alarms }).problems).toEqual([
    { kind: 'no-leader' },
    { kind: 'corrupt', member: 'ab' },
    { kind: 'no-space', member: 'm1' },
    { kind: 'unreachable', member: 'm3' },
  ]);
});

const disabled: MemberBackup = { isEnabled: false, isOverdue: false };
const enabled: MemberBackup = { isEnabled: true, isOverdue: false };

it.each<[(MemberBackup | undefined)[], object]>([
  [[disabled, disabled], { state: 'not-configured' }],
  [[disabled, enabled], { state: 'never' }],
  [[disabled, undefined], { state: 'unknown' }],
  [
    [{ ...enabled, lastSuccessAt: 5 }, { ...enabled, lastSuccessAt: 7 }, undefined],
    { state: 'completed', at: 7, member: 'm1' },
  ],
])('summarizes the backups %j', (backups, summary) => {
  const members = backups.map((backup, at) =>
    backup === undefined ? unreachable(`${at}`) : running(`${at}`, { backup }),
  );
  expect(statusOf(members).backup).toEqual(summary);
});

it.each([
  [[0, 10, 60_010], ['m2']],
  [[0, 60_000, 60_010], ['m0']],
  [[0, undefined, 900], []],
])('names the member whose clock differs from the others: %j', (offsets, names) => {
  const { problems } = statusOf(offsets.map((clockOffsetMs, at) => ({ ...running(`${at}`), clockOffsetMs })));
  expect(problems).toEqual(names.map((member) => ({ kind: 'clock-skew', member, seconds: 60 })));
});

it('reports overdue backups', () => {
  const { problems } = statusOf([running('1', { backup: { ...enabled, isOverdue: true } })]);
  expect(problems).toEqual([{ kind: 'backup-overdue', member: 'm1' }]);
});

it('reports an expired certificate before one that nears its end', () => {
  const members = [
    running('1', { certificateDaysLeft: 3 }),
    running('2', { certificateDaysLeft: 0 }),
    running('3'),
  ];
  expect(statusOf(members).problems).toEqual([
    { kind: 'certificate-expired', member: 'm2' },
    { kind: 'certificate-expiring', member: 'm1', days: 3 },
  ]);
});

it('reports one problem if no member is sound, and otherwise names the damaged ones', () => {
  const damaged = (id: string) => running(id, { isDamaged: true });
  expect(statusOf([damaged('1'), damaged('2')]).problems).toEqual([{ kind: 'all-damaged' }]);
  expect(statusOf([damaged('1'), running('2')]).problems).toEqual([{ kind: 'damaged-data', member: 'm1' }]);
});

it('reports an open member, and a keyring that only one data disk has, as errors', () => {
  const report = { isOpen: true, hasKeyringOnDataDisk: true };
  expect(clusterIssues(statusOf([running('1', report)]))).toMatchObject([
    { severity: 'error', problem: { kind: 'open-access', member: 'm1' } },
    { severity: 'error', problem: { kind: 'keyring-on-data-disk', member: 'm1' } },
  ]);
  const { problems } = statusOf([running('1'), running('2', report)]);
  expect(problems).toEqual([{ kind: 'open-access', member: 'm2' }]);
});
