import { type ClusterProblem, type NamespaceSummary, type Progress } from '@conclave/center-api';
import { useQuery, type UseQueryResult } from '@tanstack/react-query';
import { Link } from '@tanstack/react-router';
import { type ReactElement } from 'react';
import { ApprovalLinks } from '../approval/approval-links.js';
import { approvalsQuery, useApprovalsToWatch } from '../approval/approval-queries.js';
import { read } from '../center.js';
import { FailingJobs } from '../cluster/background-jobs.js';
import { clusterQuery } from '../cluster/cluster-queries.js';
import { isFailing, summarizeJobs } from '../cluster/job-summaries.js';
import { isOutage, Problem, problemKey } from '../cluster/problem.js';
import { useFleet, useRejectedLogins } from '../home/home-queries.js';
import { deletedQuery } from '../lifecycle/lifecycle-queries.js';
import { SuspendedPurges, useSuspendedPurges } from '../lifecycle/suspended-purges.js';
import { useRolloutsToWatch } from '../rollout/rollout-links.js';
import { rolloutsQuery } from '../rollout/rollout-queries.js';
import { LinkLines, useLinksQuery, useOpenLinks } from '../sharing/private-links.js';
import { useJobProblems, useLongHeldLocks } from '../coordination/coordination-queries.js';
import { LongHeldLocks } from '../coordination/long-held-locks.js';
import { JobProblems } from '../scheduled-jobs/job-links.js';
import { useTexts } from '../texts/texts.js';
import { ago } from '../texts/time.js';
import { FailingWebhooks, useFailingWebhooks, useWebhooks } from '../webhooks/webhook-links.js';
import { AppIssues, issuesByApp, type Need } from './app-issues.js';

const dayMs = 86_400_000;

/** Lists everything that needs attention. It reports no issues only when every source has responded. */
export function NeedsSomebody({ env }: { readonly env: string }) {
  const progress = useQuery(read.progress(env));
  const { say } = useTexts();
  const namespaces = useQuery(read.namespaces(env));
  const cluster = useQuery(clusterQuery(10_000));
  const suspended = useSuspendedPurges();
  const rollouts = useRolloutsToWatch(env);
  const approvals = useApprovalsToWatch(env);
  const links = useOpenLinks(env);
  const webhooks = useFailingWebhooks();
  const problems = cluster.data?.problems ?? [];
  const failingJobs = summarizeJobs(cluster.data?.jobs).filter(isFailing);
  const locks = useLongHeldLocks(env);
  const jobs = useJobProblems(env);
  const fleet = useFleet(env, undefined, { problems: true });
  const logins = useRejectedLogins(env);
  const hasLogins = useQuery(read.session()).data?.user !== undefined;
  const { isKnown, hasFailed } = useSourceStatus(env, [progress, namespaces, fleet, logins]);
  const issues = issuesByApp(env, {
    instances: fleet.data ?? [],
    logins: logins.data?.logins ?? [],
    emergencies: approvals.emergencies ?? [],
    rollouts,
    needs: useNeeds(progress.data ?? [], namespaces.data ?? []),
  });
  const lists = [
    links,
    suspended,
    issues,
    webhooks,
    failingJobs,
    problems,
    locks.data ?? [],
    jobs.data?.items ?? [],
  ];
  const isEmpty = approvals.count === 0 && lists.every(({ length }) => length === 0);
  return (
    <section className="panel" aria-label={say('needsSomebody')}>
      <h2>{say('needsSomebody')}</h2>
      <div className="list">
        {hasFailed && <div className="dim">{say('notKnown')}</div>}
        {isEmpty && !hasFailed && !cluster.isError && !locks.isError && !jobs.isError && (
          <div className="dim">
            {say(isKnown && cluster.isSuccess && locks.isSuccess && jobs.isSuccess ? 'allGood' : 'loading')}
          </div>
        )}
        {cluster.isError && !hasFailed && <div className="dim">{say('clusterNotKnown')}</div>}
        <ClusterProblems problems={problems} />
        {failingJobs.length > 0 && (
          <Link to="/-/cluster">
            <span className="dot warn" />
            <FailingJobs jobs={failingJobs} />
          </Link>
        )}
        <ApprovalLinks approvals={approvals} />
        <SuspendedPurges suspended={suspended} />
        <LinkLines links={links} />
        {locks.isError && !hasFailed && <div className="dim">{say('longHeldNotKnown')}</div>}
        <LongHeldLocks env={env} locks={locks.data ?? []} />
        {jobs.isError && !hasFailed && <div className="dim">{say('jobsNotKnown')}</div>}
        {jobs.data && <JobProblems env={env} jobs={jobs.data} />}
        <FailingWebhooks webhooks={webhooks} />
        <AppIssues env={env} issues={issues} />
        {hasLogins && logins.data?.isRecorded === false && (
          <div className="small dim">{say('loginsNotRecorded')}</div>
        )}
      </div>
    </section>
  );
}

function ClusterProblems({ problems }: { readonly problems: readonly ClusterProblem[] }): ReactElement[] {
  return problems.map((problem) => (
    <Link key={problemKey(problem)} to="/-/cluster">
      <span className={`dot ${isOutage(problem) ? 'bad' : 'warn'}`} />
      <Problem problem={problem} />
    </Link>
  ));
}

/** Adds the queries behind the hooks that return plain lists, which are also empty after a failure. */
function useSourceStatus(
  env: string,
  others: readonly UseQueryResult[],
): { readonly isKnown: boolean; readonly hasFailed: boolean } {
  const sources = [
    ...others,
    useQuery(read.session()),
    useQuery(deletedQuery()),
    useQuery(rolloutsQuery(env)),
    useQuery(approvalsQuery(env)),
    useLinksQuery(env),
    useWebhooks(10_000),
  ].filter(({ isEnabled }) => isEnabled);
  return {
    isKnown: sources.every(({ isSuccess }) => isSuccess),
    hasFailed: sources.some(({ isError, failureCount }) => isError || failureCount > 0),
  };
}

function useNeeds(progress: readonly Progress[], namespaces: readonly NamespaceSummary[]): readonly Need[] {
  const { say, language } = useTexts();
  const needs: Need[] = [];
  for (const { app, namespace, rejected, failed = 0, pending, restartNeeded } of progress) {
    const name = `${app} / ${namespace}`;
    if (failed > 0)
      needs.push({ app, namespace, isBad: true, text: say('outcomeFailing', { count: failed, name }) });
    if (rejected > failed)
      needs.push({ app, namespace, isBad: true, text: say('refuses', { count: rejected - failed, name }) });
    if (pending > 0)
      needs.push({ app, namespace, isBad: false, text: say('behind', { count: pending, name }) });
    if (restartNeeded !== undefined)
      needs.push({
        app,
        namespace,
        isBad: false,
        text: say('restartAttention', { count: restartNeeded.instances, name }),
      });
  }
  for (const { app, namespace, draftSavedAt } of namespaces) {
    if (draftSavedAt === undefined || Date.now() - draftSavedAt < dayMs) continue;
    const time = ago(draftSavedAt, language);
    needs.push({
      app,
      namespace,
      isBad: false,
      text: say('draftWaits', { name: `${app} / ${namespace}`, time }),
    });
  }
  return needs;
}
