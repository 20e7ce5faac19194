import { type Progress, releaseCounts } from '@conclave/center-api';
import { useQuery } from '@tanstack/react-query';
import { type ReactElement } from 'react';
import { read } from '../../data/center.js';
import { useReaders } from '../../data/instance-queries.js';
import { ReadersFailure } from '../../features/instances/readers-failure.js';
import { StartupReadNote } from '../../features/instances/restart-note.js';
import { Skeleton } from '../../parts/failure.js';
import { ProgressBar } from '../../parts/progress-bar.js';
import { pathsText } from '../../parts/path-text.js';
import { useTexts } from '../../texts/texts.js';
import { Instances, runningOf, type ShownRelease } from './released-instances.js';
import { RotationPanel } from './rotation-panel.js';

/** What the running instances report about the current release. `progress` is undefined until it belongs to that release. */
export function ReleaseProgress({
  progress,
  ...shown
}: ShownRelease & { readonly progress: Progress | undefined }): ReactElement {
  const { say } = useTexts();
  const { name } = shown;
  const query = useQuery(read.progress(name.env, name.app));
  const readers = useReaders(name.env, [name]);
  const running = runningOf(readers.groups, name);
  const failure = query.isError ? { error: query.error, retry: () => void query.refetch() } : readers;
  if (progress === undefined)
    return failure.error === null ? <Skeleton rows={2} /> : <ReadersFailure {...failure} />;
  // The progress also counts the instances of other teams, which the list leaves out.
  const { applied, pending, rejected, unknown = 0 } = progress;
  const isUsed = running.length + applied + pending + rejected + unknown > 0;
  return (
    <>
      <ReadersFailure {...failure} />
      {readers.isKnown && query.isSuccess && !isUsed && (
        <div className="panel empty">{say('waitingForInstances')}</div>
      )}
      <RotationPanel env={name.env} progress={progress} />
      {isUsed && (
        <div className="sheet stacked">
          <Counts progress={progress} />
          {running.length > 0 && (
            <Instances
              {...shown}
              running={running}
              omitted={readers.groups.reduce((rest, { count }) => rest - count, readers.total)}
            />
          )}
        </div>
      )}
    </>
  );
}

/** Only what differs from a plain success gets a chip. */
function Counts({ progress }: { readonly progress: Progress }): ReactElement {
  const { say } = useTexts();
  const { applied, pending, rejected, failed, selected } = releaseCounts(progress);
  const { release, unknown, restartNeeded, changedSinceStartup, overridden } = progress;
  return (
    <div className="release-counts" role="status">
      <div className="row">
        <h2>
          {say('releaseInstances', { number: release }) + say('colon')}
          {say('appliedOf', { applied, all: applied + pending + rejected + selected })}
        </h2>
        {selected > 0 && <span className="chip accent">{say('releaseSelected', { count: selected })}</span>}
        {rejected > failed && (
          <span className="chip bad">
            {rejected - failed} {say('refused')}
          </span>
        )}
        {failed > 0 && (
          <span className="chip bad">
            {failed} {say('outcome_failed')}
          </span>
        )}
        {restartNeeded !== undefined && (
          <span className="chip warn">{say('restartOn', { count: restartNeeded.instances })}</span>
        )}
        {changedSinceStartup !== undefined && (
          <span className="chip warn">{say('startupReadOn', { count: changedSinceStartup.instances })}</span>
        )}
        {overridden !== undefined && (
          <span className="chip warn" title={pathsText(overridden.paths, say)}>
            {say('explainOverridden', { count: overridden.instances })}
          </span>
        )}
        {pending > 0 && (
          <span className="chip">
            {pending} {say('pending')}
          </span>
        )}
        {unknown !== undefined && <span className="chip">{say('unknownInstances', { count: unknown })}</span>}
      </div>
      {pending + rejected > 0 && <ProgressBar progress={progress} isLarge />}
      <StartupReadNote paths={changedSinceStartup?.paths} />
    </div>
  );
}
