import { type ActivityEntry, type Progress } from '@conclave/center-api';
import { useQuery } from '@tanstack/react-query';
import { useParams } from '@tanstack/react-router';
import { ActivityLine } from '../activity/activity-line.js';
import { center, read } from '../center.js';
import { Failure, Skeleton } from '../parts/failure.js';
import { ProgressBar } from '../parts/progress-bar.js';
import { useTexts } from '../texts/texts.js';
import { FirstSteps, NoApps } from './first-steps.js';
import { InheritedLine } from './inherited-line.js';
import { NeedsSomebody } from './needs-somebody.js';
import { recentChanges } from './recent-changes.js';
import { Undo } from './undo.js';

/** The latest changes, each with a button to undo it, beside a list of everything that needs attention. */
export function OverviewPage() {
  const { say } = useTexts();
  const { env = '' } = useParams({ strict: false });
  const activity = useQuery(read.activity(env));
  const progress = useQuery(read.progress(env));
  const inherited = useQuery({
    queryKey: ['config', env, '/inherited'],
    queryFn: () => center().incidents.inheritedChanges(env),
  });
  const hasNoApps = useQuery(read.apps()).data?.length === 0;
  const changes = recentChanges(activity.data ?? [], inherited.data ?? []);
  return (
    <>
      <div className="title">
        <div className="grow">
          <h1>{say('whatChanged')}</h1>
          <p>{say('allApps', { env })}</p>
        </div>
      </div>
      <Failure error={activity.error} retry={() => void activity.refetch()} />
      {activity.isSuccess && inherited.isError && (
        <Failure
          error={say('homeInheritedNotKnown', { error: inherited.error.message })}
          retry={() => void inherited.refetch()}
        />
      )}
      <div className="columns">
        {activity.isPending || inherited.isPending ? (
          <Skeleton />
        ) : (
          <div className="panel list changes">
            {hasNoApps ? (
              <NoApps env={env} />
            ) : (
              activity.isSuccess && changes.length === 0 && <FirstSteps env={env} />
            )}
            {changes.map((change) =>
              'entry' in change ? (
                <Entry key={change.entry.id} env={env} {...change} progress={progress.data ?? []} />
              ) : (
                <InheritedLine key={change.inherited.id} env={env} row={change.inherited} />
              ),
            )}
          </div>
        )}
        <NeedsSomebody env={env} />
      </div>
    </>
  );
}

/** A sum would count an instance once for each namespace that it uses. Undefined without instances. */
function furthestBehind(
  { releases = [] }: ActivityEntry,
  progress: readonly Progress[],
): Progress | undefined {
  const awaitingRestart = ({ restartNeeded }: Progress): number => restartNeeded?.instances ?? 0;
  return progress
    .filter((each) => releases.some(({ app, namespace }) => each.app === app && each.namespace === namespace))
    .filter(({ applied, pending, rejected }) => applied + pending + rejected > 0)
    .sort(
      (a, b) =>
        b.rejected - a.rejected ||
        b.pending - a.pending ||
        awaitingRestart(b) - awaitingRestart(a) ||
        b.applied - a.applied,
    )[0];
}

function Entry({
  env,
  entry,
  isSuperseded,
  progress,
}: {
  readonly env: string;
  readonly entry: ActivityEntry;
  readonly isSuperseded: boolean;
  readonly progress: readonly Progress[];
}) {
  const { releases = [] } = entry;
  const [first] = releases;
  const isInForce = releases.length > 0 && releases.every((each) => each.isInForce);
  const running = furthestBehind(entry, progress);
  return (
    <ActivityLine env={env} entry={entry}>
      {isInForce && (
        <>
          <div className="rollout">
            <ProgressBar progress={running} />
            {releases.length > 1 && running !== undefined && (
              <div className="small dim cut" title={`${running.app} / ${running.namespace}`}>
                {running.namespace}
              </div>
            )}
          </div>
          <div className="undo">
            {/* The first release cannot be undone, because there was nothing before it. */}
            {first !== undefined && first.release !== '1' && !isSuperseded && (
              <Undo env={env} releases={[first, ...releases.slice(1)]} />
            )}
          </div>
        </>
      )}
    </ActivityLine>
  );
}
