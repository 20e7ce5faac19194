import { clusterIssues, type StatusIssue } from '@conclave/center-api';
import { useQuery } from '@tanstack/react-query';
import { Link } from '@tanstack/react-router';
import { Fragment, type ReactElement, useState } from 'react';
import { read } from '../../data/center.js';
import { clusterQuery } from '../../data/cluster-queries.js';
import { useTexts } from '../../texts/texts.js';
import { IssueLine, issueKey } from '../../features/overview/issue-line.js';
import { toneOfIssues, useStatus } from '../../data/status-queries.js';
import { StoreIssueLine } from './store-issue-line.js';

const pollMs = 10_000;
const appsPerPage = 10;
const rowsPerApp = 6;

/** It reports no issues only when every source has responded, and no other environment has one. */
export function NeedsAttention({ env }: { readonly env: string }): ReactElement {
  const { say } = useTexts();
  const [status, session] = [useStatus(), useQuery(read.session())];
  const cluster = useQuery(clusterQuery(pollMs));
  const sources = [status, session];
  const hasFailed = sources.some(({ isError, failureCount }) => isError || failureCount > 0);
  const isKnown = [...sources, cluster].every(({ isSuccess }) => isSuccess);
  const { issues = [], notices = [] } = status.data?.envs.find((each) => each.env === env) ?? {};
  const others = status.data?.envs.filter((each) => each.env !== env && each.issues.length > 0) ?? [];
  const store = [...(cluster.data ? clusterIssues(cluster.data) : []), ...(status.data?.store ?? [])];
  const isEmpty = [issues, others, store].every(({ length }) => length === 0);
  return (
    <section className="panel" aria-label={say('needsSomebody')}>
      <h2>{say('needsSomebody')}</h2>
      <div className="list">
        {hasFailed && <div className="dim">{say('notKnown')}</div>}
        {cluster.isError && !hasFailed && <div className="dim">{say('clusterNotKnown')}</div>}
        {isEmpty && !hasFailed && !cluster.isError && (
          <div className="dim">{say(isKnown ? 'allGood' : 'loading')}</div>
        )}
        {store.map((issue, at) => (
          <StoreIssueLine key={at} issue={issue} />
        ))}
        {others.map((each) => (
          <Link key={each.env} to="/$env" params={{ env: each.env }}>
            <span className={`dot ${toneOfIssues(each.issues)}`} />
            <strong className="grow problem">
              {say('statusElsewhere', { env: each.env.toUpperCase(), count: each.issues.length })}
            </strong>
          </Link>
        ))}
        <IssuesByApp key={env} env={env} issues={issues} />
        {notices.length > 0 && <div className="app-group">{say('statusNotices')}</div>}
        <Issues env={env} issues={notices} />
        {session.data?.user !== undefined && status.data?.recordsLogins === false && (
          <div className="small dim">{say('loginsNotRecorded')}</div>
        )}
      </div>
    </section>
  );
}

interface IssuesProps {
  readonly env: string;
  readonly issues: readonly StatusIssue[];
}

/** Issues without an app come first, because they have no heading. Then come the apps with errors. */
function IssuesByApp({ env, issues }: IssuesProps): ReactElement {
  const { say } = useTexts();
  const [shown, setShown] = useState(appsPerPage);
  const apps = [...new Set(issues.flatMap(({ app }) => app ?? []))];
  const issuesOf = (app?: string): readonly StatusIssue[] => issues.filter((issue) => issue.app === app);
  return (
    <>
      <Issues env={env} issues={issuesOf()} />
      {apps.slice(0, shown).map((app) => (
        <Fragment key={app}>
          <Link className="app-group" to="/$env/$app" params={{ env, app }}>
            {app}
          </Link>
          <Issues env={env} issues={issuesOf(app)} />
        </Fragment>
      ))}
      {apps.length > shown && (
        <div>
          <button type="button" className="button" onClick={() => setShown(2 * shown)}>
            {say('homeMoreApps', { count: apps.length - shown })}
          </button>
        </div>
      )}
    </>
  );
}

function Issues({ env, issues }: IssuesProps): ReactElement {
  const { say } = useTexts();
  const [isExpanded, setIsExpanded] = useState(false);
  const shown = isExpanded ? issues : issues.slice(0, rowsPerApp);
  return (
    <>
      {shown.map((issue, at) => (
        <IssueLine key={issueKey(issue, at)} env={env} issue={issue} />
      ))}
      {shown.length < issues.length && (
        <div>
          <button type="button" className="chip" onClick={() => setIsExpanded(true)}>
            {say('andMore', { count: issues.length - shown.length })}
          </button>
        </div>
      )}
    </>
  );
}
