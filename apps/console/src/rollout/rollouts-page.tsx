import { useQuery } from '@tanstack/react-query';
import { useParams } from '@tanstack/react-router';
import { Failure, Skeleton } from '../parts/failure.js';
import { useTexts } from '../texts/texts.js';
import { RolloutLinks } from './rollout-links.js';
import { rolloutsQuery } from './rollout-queries.js';

export function RolloutsPage() {
  const { say } = useTexts();
  const { env = '' } = useParams({ strict: false });
  const { data, error, isPending, refetch } = useQuery(rolloutsQuery(env));
  return (
    <>
      <div className="title">
        <div className="grow">
          <h1>{say('rollouts')}</h1>
          <p>{say('rolloutsText')}</p>
        </div>
      </div>
      <Failure error={error} retry={() => void refetch()} />
      {isPending && <Skeleton />}
      {data?.length === 0 && <div className="sheet empty">{say('rolloutsNone')}</div>}
      {data !== undefined && data.length > 0 && (
        <div className="panel">
          <div className="list">
            <RolloutLinks rollouts={data} />
          </div>
        </div>
      )}
    </>
  );
}
