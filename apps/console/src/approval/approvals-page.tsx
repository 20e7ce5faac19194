import { useQuery } from '@tanstack/react-query';
import { useParams } from '@tanstack/react-router';
import { type ReactElement } from 'react';
import { Failure, Skeleton } from '../parts/failure.js';
import { EmergencyLine } from '../restore/emergency-review.js';
import { useTexts } from '../texts/texts.js';
import { ApprovalLinks } from './approval-links.js';
import { approvalsQuery } from './approval-queries.js';

export function ApprovalsPage(): ReactElement {
  const { say } = useTexts();
  const { env = '' } = useParams({ strict: false });
  const { data, error, isPending, refetch } = useQuery(approvalsQuery(env));
  return (
    <>
      <div className="title">
        <div className="grow">
          <h1>{say('approvals')}</h1>
          <p>{say('approvalsText')}</p>
        </div>
      </div>
      <Failure error={error} retry={() => void refetch()} />
      {isPending && <Skeleton />}
      {data !== undefined &&
        (data.requests.length + data.unapproved.length + (data.emergencies?.length ?? 0) === 0 ? (
          <div className="sheet empty">{say(data.isProtected ? 'approvalsNone' : 'approvalsOff')}</div>
        ) : (
          <div className="panel">
            <div className="list">
              {data.emergencies?.map((each) => (
                <EmergencyLine key={each.id} emergency={each} />
              ))}
              <ApprovalLinks approvals={data} />
            </div>
          </div>
        ))}
    </>
  );
}
