import './cluster.css';
import { type ClusterBackup, type ClusterStatus, isClusterError } from '@conclave/center-api';
import { useQuery } from '@tanstack/react-query';
import { Failure, Skeleton } from '../../parts/failure.js';
import { When } from '../../parts/when.js';
import { useTexts } from '../../texts/texts.js';
import { clock, exact } from '../../texts/time.js';
import { UsageByApp } from './app-usage.js';
import { BackgroundJobs, FailingJobs } from '../../features/cluster/background-jobs.js';
import { MemberCharts } from './charts.js';
import { clusterQuery } from '../../data/cluster-queries.js';
import { isFailing, type JobSummary, summarizeJobs } from '../../features/cluster/job-summaries.js';
import { MemberCard } from './member-card.js';
import { Problem, problemKey, WithCode } from '../../features/cluster/problem.js';
import { quorumText } from './quorum-text.js';

/** Shows an operator which member has a problem, since when, and whether it is safe to restart one. */
export function ClusterPage() {
  const { say, language } = useTexts();
  const { data, error, isFetched, dataUpdatedAt, refetch } = useQuery(clusterQuery(3_000));
  const isStale = data !== undefined && error !== null;
  return (
    <>
      <div className="title">
        <h1 className="grow">{say('cluster')}</h1>
        {isStale && (
          <span className="chip warn">{say('statusAsOf', { time: clock(dataUpdatedAt, language) })}</span>
        )}
      </div>
      <Failure error={error} retry={() => void refetch()} />
      {data !== undefined ? <Status status={data} isStale={isStale} /> : !isFetched && <Skeleton />}
    </>
  );
}

function Status({ status, isStale }: { readonly status: ClusterStatus; readonly isStale: boolean }) {
  const { say } = useTexts();
  const { connectedId, members, quorum, backup, problems } = status;
  const jobs = summarizeJobs(status.jobs);
  const connected = members.find(({ id }) => id === connectedId);
  const { tone, headline, advice } = quorumText(quorum, say, problems);
  return (
    <div className="cluster">
      <Problems problems={problems} failingJobs={jobs.filter(isFailing)} />
      <div className="summary">
        <section className="panel" aria-label={say('quorum')}>
          <h2>{say('quorum')}</h2>
          <p className="row headline">
            <span className={`dot ${isStale ? 'wait' : tone}`} />
            {isStale ? say('statusUnknown') : headline}
          </p>
          {/* Outdated advice to restart a member could cause an outage. */}
          <p className="dim">{isStale ? say('statusOutdated') : advice}</p>
        </section>
        <LastBackup backup={backup} isStandalone={connectedId === undefined} />
      </div>
      <h2 className="section">{say('members')}</h2>
      <div className="cards">
        {members.map((member) => (
          <MemberCard key={member.id} member={member} isConnected={member === connected} isStale={isStale} />
        ))}
      </div>
      {status.usage !== undefined && <UsageByApp usage={status.usage} />}
      {connected === undefined ? (
        <p className="section dim">{say('noCharts')}</p>
      ) : (
        <MemberCharts member={connected.name} />
      )}
      <BackgroundJobs jobs={jobs} />
    </div>
  );
}

function Problems({
  problems,
  failingJobs,
}: {
  readonly problems: ClusterStatus['problems'];
  readonly failingJobs: readonly JobSummary[];
}) {
  return (
    <>
      {problems.map((problem) => (
        <div
          key={problemKey(problem)}
          className={`notice ${isClusterError(problem) ? 'bad' : ''}`}
          role="status"
        >
          <Problem problem={problem} />
        </div>
      ))}
      {failingJobs.length > 0 && (
        <div className="notice" role="status">
          <FailingJobs jobs={failingJobs} />
        </div>
      )}
    </>
  );
}

function LastBackup({
  backup,
  isStandalone,
}: {
  readonly backup: ClusterBackup;
  readonly isStandalone: boolean;
}) {
  const { say, language } = useTexts();
  return (
    <section className="panel" aria-label={say('lastBackup')}>
      <h2>{say('lastBackup')}</h2>
      {backup.state === 'completed' ? (
        <>
          <p className="headline">
            <When at={backup.at} />
          </p>
          <p className="dim">
            {say('backupBy', { member: backup.member, time: exact(backup.at, language) })}
          </p>
        </>
      ) : (
        <>
          <p className="row headline">
            <span className={`dot ${backup.state === 'unknown' ? 'wait' : 'warn'}`} />
            {say(`backup_${backup.state}`)}
          </p>
          <WithCode text={say(isStandalone ? 'backupStandalone' : `backupHint_${backup.state}`)} />
        </>
      )}
    </section>
  );
}
