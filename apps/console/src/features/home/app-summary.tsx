import { Link } from '@tanstack/react-router';
import { type ReactElement } from 'react';
import { claimantText, sinceText } from '../coordination/claim-parts.js';
import { useJobs, useQueues } from '../../data/coordination-queries.js';
import { JobProblemLine } from '../scheduled-jobs/job-links.js';
import { useTexts } from '../../texts/texts.js';
import { InstancesLine, LoginLine } from './fleet-lines.js';
import { type AppName, useFleet, useRejectedLogins } from '../../data/home-queries.js';

const electionsMax = 5;
const jobsMax = 5;

/** The app's current state, next to its timeline. */
export function AppSummary({ env, app }: AppName): ReactElement {
  const { say } = useTexts();
  const fleet = useFleet(env, app);
  const logins = useRejectedLogins(env, app);
  return (
    <div className="app-summary">
      <section className="panel">
        <h2>{say('instances')}</h2>
        <div className="list">
          {fleet.isPending && <div className="dim">{say('loading')}</div>}
          {(fleet.isError || logins.isError) && <div className="dim">{say('notKnown')}</div>}
          {fleet.data?.total === 0 && <div className="dim">{say('noInstancesYet')}</div>}
          {fleet.data?.states.map((group) => (
            <InstancesLine
              key={group.state}
              env={env}
              app={app}
              group={
                group.state === 'missing' && group.count === fleet.data.counts.all
                  ? { ...group, isAppDown: true }
                  : group
              }
              notes={[]}
            />
          ))}
          {logins.data?.logins.map((login) => (
            <LoginLine key={login.token} {...login} />
          ))}
        </div>
      </section>
      <section className="panel">
        <h2>{say('coordination')}</h2>
        <Claims env={env} app={app} />
      </section>
      <JobProblems env={env} app={app} />
    </div>
  );
}

function JobProblems(name: AppName): ReactElement | null {
  const { say } = useTexts();
  const { data: { items = [], total = 0 } = {}, isError } = useJobs(
    { ...name, limit: jobsMax },
    { problems: true },
  );
  if (total === 0 && !isError) return null;
  return (
    <section className="panel">
      <h2>{say('jobs')}</h2>
      <div className="list">
        {isError && <div className="dim">{say('jobsNotKnown')}</div>}
        {items.map((job) => (
          <JobProblemLine key={job.id} env={name.env} job={job} />
        ))}
        {total > items.length && (
          <Link className="dim" to="/$env/$app/-/jobs" params={name} search={{ problems: true }}>
            {say('jobsMoreProblems', { more: total - items.length })}
          </Link>
        )}
      </div>
    </section>
  );
}

function Claims(name: AppName): ReactElement {
  const { say, language } = useTexts();
  const elections = useQueues('elections', { ...name, limit: electionsMax }, {});
  const locks = useQueues('locks', { ...name, limit: 1 }, {});
  const contended = useQueues('locks', { ...name, limit: 1 }, { contended: true });
  if ([elections, locks, contended].some(({ isError, data }) => isError || data?.incomplete.length))
    return <div className="body dim">{say('notKnown')}</div>;
  if (!elections.data || !locks.data || !contended.data)
    return <div className="body dim">{say('loading')}</div>;
  const more = elections.data.total - elections.data.items.length;
  return (
    <div className="list">
      {elections.data.items.map(({ id, name: election, claims: [leader] }) => (
        <Link key={id} to="/$env/$app/-/elections" params={name} search={{ open: id }}>
          <span className="grow problem">
            <span className="mono">{election}</span>
            <span className="small dim">
              {leader?.isHolder === true
                ? `${claimantText(leader, say)} · ${sinceText(leader.since, say, language)}`
                : say('electionsVacant')}
            </span>
          </span>
        </Link>
      ))}
      {more > 0 && (
        <Link className="dim" to="/$env/$app/-/elections" params={name}>
          {say('andMore', { count: more })}
        </Link>
      )}
      <Link to="/$env/$app/-/locks" params={name}>
        <span className="grow">{say('homeLocksHeld', { count: locks.data.total })}</span>
        {contended.data.total > 0 && (
          <span className="dim">{say('homeContended', { number: contended.data.total })}</span>
        )}
      </Link>
    </div>
  );
}
