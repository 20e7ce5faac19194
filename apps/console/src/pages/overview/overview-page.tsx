import { useQuery } from '@tanstack/react-query';
import { Link, useParams } from '@tanstack/react-router';
import { type ReactElement } from 'react';
import { read } from '../../data/center.js';
import { Skeleton } from '../../parts/failure.js';
import { useTexts } from '../../texts/texts.js';
import { TimeFilter, TimelineList } from '../../features/timeline/timeline-list.js';
import { FirstSteps, NoApps } from './first-steps.js';
import { NeedsAttention } from './needs-attention.js';

/** The environment's timeline, next to everything that needs attention. */
export function OverviewPage(): ReactElement {
  const { say } = useTexts();
  const { env = '' } = useParams({ strict: false });
  const envs = useQuery(read.envs());
  const hasNoApps = useQuery(read.apps()).data?.length === 0;
  if (envs.isPending && envs.errorUpdateCount === 0) return <Skeleton />;
  if (envs.data?.every(({ name }) => name !== env) === true) return <UnknownEnv env={env} />;
  return (
    <>
      <div className="title timeline-title">
        <div className="grow">
          <h1>{say('whatChanged')}</h1>
          <p>{say('allApps', { env })}</p>
        </div>
        <TimeFilter />
      </div>
      <div className="columns">
        <TimelineList scope={{ env }} only="notable" empty={hasNoApps ? undefined : <FirstSteps env={env} />}>
          {hasNoApps && <NoApps env={env} />}
        </TimelineList>
        <NeedsAttention env={env} />
      </div>
    </>
  );
}

function UnknownEnv({ env }: { readonly env: string }): ReactElement {
  const { say } = useTexts();
  return (
    <>
      <div className="title">
        <h1>{say('envUnknown', { env })}</h1>
      </div>
      <Link className="link" to="/">
        {say('envUnknownNext')}
      </Link>
    </>
  );
}
