import { type Progress, progressOfChange, type TimelineRelease } from '@conclave/center-api';
import { formatRef } from '@conclave/config-model';
import { keepPreviousData, useQuery } from '@tanstack/react-query';
import { type ReactElement } from 'react';
import { read } from '../../data/center.js';
import { ProgressBar } from '../../parts/progress-bar.js';
import { RestoreButton } from '../restore/restore-button.js';
import { hidesFailure } from './failed-release.js';
import { Undo } from './undo.js';

/** Well below the limits of proxies for a URL. */
const namesLengthMax = 2_000;

interface Props {
  readonly env: string;
  readonly row: TimelineRelease;
}

export function AppReleaseActions({ env, app, row }: Props & { readonly app: string }): ReactElement | null {
  const [first, ...others] = row.releases.filter((each) => each.app === app);
  // There is nothing to return to before a first release.
  if (first !== undefined && row.releases.every(({ release }) => release === '1')) return null;
  return (
    <>
      {first !== undefined && canUndo(row) && <Undo env={env} releases={[first, ...others]} />}
      <RestoreButton env={env} app={app} before={row.at} />
    </>
  );
}

/** @param all the timeline's release rows. They share one request for their progress. */
export function EnvReleaseActions({
  env,
  row,
  all,
}: Props & { readonly all: readonly TimelineRelease[] }): ReactElement | null {
  const { data: progress, isPlaceholderData } = useQuery({
    ...read.progress(env, currentNames(all)),
    placeholderData: keepPreviousData,
  });
  const [first, ...others] = row.releases;
  if (first === undefined || !row.releases.every(({ isCurrent }) => isCurrent)) return null;
  // After an inherited change, a rollback would miss the app's last change.
  const isSuperseded = all.some(
    ({ at, effective, isInherited }) =>
      isInherited &&
      at >= row.at &&
      effective.some(({ app }) => row.releases.some((each) => each.app === app)),
  );
  const changed = changedKeysIn(row);
  const running = furthestBehind(row, progress?.map((each) => progressOfChange(each, changed)) ?? []);
  const isMisleading = hidesFailure(row, running);
  return (
    <>
      <div className="rollout">
        {progress && (running || !isPlaceholderData) && !isMisleading && <ProgressBar progress={running} />}
        {others.length > 0 && running !== undefined && (
          <div className="small dim cut" title={`${running.app} / ${running.namespace}`}>
            {running.namespace}
          </div>
        )}
      </div>
      <div className="undo">
        {canUndo(row) && !isSuperseded && <Undo env={env} releases={[first, ...others]} />}
      </div>
    </>
  );
}

/** The namespaces whose progress the rows show. Undefined, which selects all, if they do not fit in a URL. */
function currentNames(rows: readonly TimelineRelease[]): readonly string[] | undefined {
  const current = rows.flatMap(({ releases, isInherited }) =>
    isInherited ? [] : releases.filter(({ isCurrent }) => isCurrent),
  );
  const names = current.map(formatRef).sort();
  return names.join().length > namesLengthMax ? undefined : names;
}

/** Undefined when the row has only some of them. */
function changedKeysIn({ effective, changeCount }: TimelineRelease): readonly string[] | undefined {
  const paths = effective.flatMap(({ changes }) => changes.map(({ path }) => path));
  return paths.length < changeCount || effective.some(({ isPartial }) => isPartial) ? undefined : paths;
}

function canUndo({ releases }: TimelineRelease): boolean {
  return releases.every(({ isCurrent, isUndo, release }) => isCurrent && isUndo !== true && release !== '1');
}

/** A sum would count an instance once for each namespace that it uses. Undefined without instances. */
function furthestBehind({ releases }: TimelineRelease, progress: readonly Progress[]): Progress | undefined {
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
