import { type NamespaceSummary, type Progress } from '@conclave/center-api';
import { useQuery, type UseQueryResult } from '@tanstack/react-query';
import { Link } from '@tanstack/react-router';
import { ApprovalLinks } from '../approval/approval-links.js';
import { useApprovalsToWatch } from '../approval/approval-queries.js';
import { read } from '../center.js';
import { FailingJobs } from '../cluster/background-jobs.js';
import { clusterQuery } from '../cluster/cluster-queries.js';
import { isFailing, summarizeJobs } from '../cluster/job-summaries.js';
import { isOutage, Problem, problemKey } from '../cluster/problem.js';
import { SuspendedPurges, useSuspendedPurges } from '../lifecycle/suspended-purges.js';
import { RolloutLinks, useRolloutsToWatch } from '../rollout/rollout-links.js';
import { LinkLines, useOpenLinks } from '../sharing/private-links.js';
import { useLongHeldLocks } from '../coordination/coordination-queries.js';
import { LongHeldLocks } from '../coordination/long-held-locks.js';
import { useTexts } from '../texts/texts.js';
import { ago } from '../texts/time.js';
import { FailingWebhooks, useFailingWebhooks } from '../webhooks/webhook-links.js';

const dayMs = 86_400_000;

interface Need {
  readonly app: string;
  readonly namespace: string;
  readonly text: string;
  readonly isBad: boolean;
}

/** Lists everything that needs attention: cluster problems, rejected releases, outdated instances and old drafts. */
export function NeedsSomebody({
  env,
  progress,
}: {
  readonly env: string;
  readonly progress: Pick<UseQueryResult<readonly Progress[]>, 'data' | 'error'>;
}) {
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
  const isStoreHealthy = cluster.isSuccess && problems.length === 0 && locks.data?.length === 0;
  const isKnown = progress.data !== undefined && namespaces.data !== undefined;
  const hasFailed = progress.error !== null || namespaces.error !== null;
  const needs = useNeeds(progress.data ?? [], namespaces.data ?? []);
  const lists = [needs, links, suspended, rollouts, webhooks, failingJobs];
  const isEmpty = approvals.count === 0 && lists.every(({ length }) => length === 0);
  return (
    <div className="panel">
      <h2>{say('needsSomebody')}</h2>
      <div className="list">
        {isEmpty && (isKnown ? isStoreHealthy : hasFailed) && (
          <div className="dim">{say(isKnown ? 'allGood' : 'notKnown')}</div>
        )}
        {cluster.isError && isKnown && <div className="dim">{say('clusterNotKnown')}</div>}
        {problems.map((problem) => (
          <Link key={problemKey(problem)} to="/-/cluster">
            <span className={`dot ${isOutage(problem) ? 'bad' : 'warn'}`} />
            <Problem problem={problem} />
          </Link>
        ))}
        {failingJobs.length > 0 && (
          <Link to="/-/cluster">
            <span className="dot warn" />
            <FailingJobs jobs={failingJobs} />
          </Link>
        )}
        <ApprovalLinks approvals={approvals} />
        <RolloutLinks rollouts={rollouts} />
        <SuspendedPurges suspended={suspended} />
        <LinkLines links={links} />
        {locks.isError && isKnown && <div className="dim">{say('longHeldNotKnown')}</div>}
        <LongHeldLocks env={env} locks={locks.data ?? []} />
        <FailingWebhooks webhooks={webhooks} />
        {needs.map(({ app, namespace, text, isBad }) => (
          <Link key={text} to="/$env/$app/$namespace/released" params={{ env, app, namespace }}>
            <span className={`dot ${isBad ? 'bad' : 'warn'}`} />
            <span className="grow">{text}</span>
          </Link>
        ))}
      </div>
    </div>
  );
}

function useNeeds(progress: readonly Progress[], namespaces: readonly NamespaceSummary[]): readonly Need[] {
  const { say, language } = useTexts();
  const needs: Need[] = [];
  for (const { app, namespace, rejected, pending, restartNeeded } of progress) {
    const name = `${app} / ${namespace}`;
    if (rejected > 0)
      needs.push({ app, namespace, isBad: true, text: say('refuses', { count: rejected, name }) });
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
