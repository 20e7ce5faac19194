import { type ActivityEntry, type Progress } from '@conclave/center-api';
import { useQuery } from '@tanstack/react-query';
import { useParams } from '@tanstack/react-router';
import { ActivityLine } from '../activity/activity-line.js';
import { read } from '../center.js';
import { Failure, Skeleton } from '../parts/failure.js';
import { ProgressBar } from '../parts/progress-bar.js';
import { useTexts } from '../texts/texts.js';
import { FirstSteps } from './first-steps.js';
import { NeedsSomebody } from './needs-somebody.js';
import { Undo } from './undo.js';

/** The latest changes, each with a button to undo it, beside a list of everything that needs attention. */
export function OverviewPage() {
  const { say } = useTexts();
  const { env = '' } = useParams({ strict: false });
  const activity = useQuery(read.activity(env));
  const progress = useQuery(read.progress(env));
  return (
    <>
      <div className="title">
        <div className="grow">
          <h1>{say('whatChanged')}</h1>
          <p>{say('allApps', { env })}</p>
        </div>
      </div>
      <Failure error={activity.error} retry={() => void activity.refetch()} />
      <div className="columns">
        {activity.isPending ? (
          <Skeleton />
        ) : (
          <div className="panel list changes">
            {activity.data?.length === 0 && <FirstSteps env={env} />}
            {activity.data?.map((entry) => (
              <Entry key={entry.id} env={env} entry={entry} progress={progress.data ?? []} />
            ))}
          </div>
        )}
        <NeedsSomebody env={env} progress={progress} />
      </div>
    </>
  );
}

function Entry({
  env,
  entry,
  progress,
}: {
  readonly env: string;
  readonly entry: ActivityEntry;
  readonly progress: readonly Progress[];
}) {
  const { releases = [] } = entry;
  const [first] = releases;
  const isInForce = releases.length > 0 && releases.every((each) => each.isInForce);
  const running = progress.find((each) => each.app === first?.app && each.namespace === first.namespace);
  return (
    <ActivityLine env={env} entry={entry}>
      {isInForce && (
        <>
          <div className="rollout">
            <ProgressBar progress={running} />
          </div>
          <div className="undo">
            {/* The first release cannot be undone, because there was nothing before it. */}
            {first !== undefined && first.release !== '1' && (
              <Undo env={env} releases={[first, ...releases.slice(1)]} />
            )}
          </div>
        </>
      )}
    </ActivityLine>
  );
}
