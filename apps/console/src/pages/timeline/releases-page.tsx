import { type TimelineRow } from '@conclave/center-api';
import { useQuery } from '@tanstack/react-query';
import { useParams } from '@tanstack/react-router';
import { type ReactElement } from 'react';
import { ApprovalLinks } from '../../features/approval/approval-links.js';
import { useApprovalsToWatch } from '../../data/approval-queries.js';
import { EmergencyLine } from '../../features/restore/emergency-review.js';
import { RolloutLinks } from '../../features/rollout/rollout-links.js';
import { hasFrozenContent, isActive, rolloutsQuery } from '../../data/rollout-queries.js';
import { useTexts } from '../../texts/texts.js';
import { TimeFilter, TimelineList } from '../../features/timeline/timeline-list.js';

/** Requests, rollouts and releases in one list. Open ones stay at the top, whatever their age. */
export function ReleasesPage(): ReactElement {
  const { say } = useTexts();
  const { env = '' } = useParams({ strict: false });
  const approvals = useApprovalsToWatch(env);
  const { data = [] } = useQuery(rolloutsQuery(env));
  const rollouts = data.filter((each) => isActive(each) || hasFrozenContent(each));
  const isPinned = (row: TimelineRow): boolean =>
    (row.kind === 'request' && approvals.requests.some(({ id }) => id === row.request.id)) ||
    (row.kind === 'rollout' && rollouts.some(({ id }) => id === row.rollout?.id));
  return (
    <>
      <div className="title timeline-title">
        <div className="grow">
          <h1>{say('releases')}</h1>
          <p>{say('releasesText')}</p>
        </div>
        <TimeFilter />
      </div>
      <TimelineList
        scope={{ env }}
        only="releases"
        isPinned={isPinned}
        empty={<div className="dim">{say('nothingChanged')}</div>}
      >
        {approvals.count + rollouts.length > 0 && <h2 className="small dim">{say('releasesOpen')}</h2>}
        {approvals.emergencies?.map((each) => (
          <EmergencyLine key={each.id} emergency={each} />
        ))}
        <ApprovalLinks approvals={approvals} />
        <RolloutLinks rollouts={rollouts} />
      </TimelineList>
    </>
  );
}
