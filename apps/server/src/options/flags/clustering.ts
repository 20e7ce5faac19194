import { choice, duration, type Flag, text, textList, toggle, urlList, wholeNumber } from '../flag.js';

const bumpAmount = wholeNumber('bump-revision', 1, { min: 0, max: 1e15 }, '');

const bumpRevision: Flag<number | 'time' | undefined> = {
  ...bumpAmount,
  description:
    'How --force-new-cluster and --recover-member raise the revision, so that fencing tokens keep increasing: ' +
    'to the current time in microseconds (time), or by a number. 0 keeps the revision, so tokens can repeat.',
  expects: `${bumpAmount.expects}, or the word time`,
  defaultText: '',
  defaultNote: 'time',
  parse: (given) => (given === '' ? undefined : given === 'time' ? given : bumpAmount.parse(given)),
};

/** Options for finding the cluster, and for the addresses that other members get. */
export const clusteringFlags = {
  initialAdvertisePeerUrls: urlList(
    'initial-advertise-peer-urls',
    'http://localhost:2380',
    'Peer URLs that this member advertises to other members. The member ID is derived from them.',
  ),
  advertiseClientUrls: urlList(
    'advertise-client-urls',
    'http://localhost:2379',
    'Client URLs that this member advertises. Required when --listen-client-urls is set.',
    { takesSockets: true },
  ),
  initialCluster: text(
    'initial-cluster',
    '',
    'Initial cluster members, as comma-separated name=peer-url pairs.',
    {
      defaultNote: '${name}=${initial-advertise-peer-urls}',
    },
  ),
  initialClusterState: choice(
    'initial-cluster-state',
    'new',
    ['new', 'existing'],
    'Whether this member bootstraps a new cluster or joins an existing one.',
  ),
  initialFounders: textList(
    'initial-founders',
    '',
    'Names in --initial-cluster that bootstrap a new cluster, if the others join later. A restore uses the whole list.',
  ),
  initialClusterToken: text(
    'initial-cluster-token',
    'etcd-cluster',
    'Token that distinguishes clusters bootstrapped with the same URLs. Member and cluster IDs are derived from it.',
  ),
  recoverMember: text(
    'recover-member',
    '',
    'Name of the member that recovers from permanent quorum loss, as with --force-new-cluster. ' +
      'Other members ignore it. It acts once; remove it afterward.',
  ),
  forceNewCluster: toggle(
    'force-new-cluster',
    false,
    'Recover from permanent quorum loss by making this member the only member, and raise the revision. It acts once; remove it afterward.',
  ),
  bumpRevision,
  restoreGrace: duration(
    'restore-grace',
    '15s',
    { min: 0, max: 86_400_000 },
    "How long a restored cluster waits before it serves clients. It must cover the longest lock TTL. The leader's value applies.",
  ),
  strictReconfigCheck: toggle(
    'strict-reconfig-check',
    true,
    'Reject membership changes that would cause quorum loss.',
    { withoutEffect: 'membership changes that would cause quorum loss are always rejected' },
  ),
  preVote: toggle('pre-vote', true, 'Run a Raft pre-vote before starting an election.', {
    withoutEffect: 'pre-vote is always enabled',
  }),
  maxLearners: wholeNumber(
    'max-learners',
    1,
    { min: 1, max: 100, unit: 'members' },
    "Maximum number of learners in the cluster. The leader's value applies.",
    { aliases: ['experimental-max-learners'] },
  ),
  promoteLearners: toggle(
    'promote-learners',
    false,
    'Automatically promote learners to voters once they catch up. Set it on every member that can become leader.',
  ),
  autoCompactionMode: choice(
    'auto-compaction-mode',
    'periodic',
    ['periodic', 'revision'],
    'Whether --auto-compaction-retention is a duration (periodic) or a number of revisions (revision).',
  ),
  autoCompactionRetention: text(
    'auto-compaction-retention',
    '',
    'History to retain: a duration (a plain number means hours) or, in revision mode, ' +
      'a number of revisions. A nearly full store is compacted earlier. 0 never compacts. ' +
      'CONCLAVE_DEFAULT_AUTO_COMPACTION_RETENTION changes the default.',
    { defaultNote: 'all history, until the store is nearly full' },
  ),
} as const;
