import { type Progress, type TimelineRelease } from '@conclave/center-api';
import { useQuery } from '@tanstack/react-query';
import { type ReactElement } from 'react';
import { read } from '../center.js';
import { ProgressBar } from '../parts/progress-bar.js';
import { RestoreButton } from '../restore/restore-button.js';
import { Undo } from './undo.js';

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

/** @param inherited the timeline's inherited changes. After one, a rollback would miss the app's last change. */
export function EnvReleaseActions({
  env,
  row,
  inherited,
}: Props & { readonly inherited: readonly TimelineRelease[] }): ReactElement | null {
  const { data: progress } = useQuery(read.progress(env));
  const [first, ...others] = row.releases;
  if (first === undefined || !row.releases.every(({ isCurrent }) => isCurrent)) return null;
  const isSuperseded = inherited.some(
    ({ at, effective }) =>
      at >= row.at && effective.some(({ app }) => row.releases.some((each) => each.app === app)),
  );
  const running = furthestBehind(row, progress ?? []);
  return (
    <>
      <div className="rollout">
        {progress && <ProgressBar progress={running} />}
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

function canUndo({ releases }: TimelineRelease): boolean {
  return releases.every(({ isCurrent, release }) => isCurrent && release !== '1');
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
