import { type Progress, releaseCounts } from '@conclave/center-api';
import { type Say, useTexts } from '../texts/texts.js';

/** Shows the progress of a release: how many instances have applied it, refused it, or are pending. */
export function ProgressBar({
  progress,
  isLarge = false,
}: {
  readonly progress: Progress | undefined;
  /** A large bar has its numbers in a heading, so it shows no caption. */
  readonly isLarge?: boolean;
}) {
  const { say } = useTexts();
  if (progress === undefined || readerCount(progress) === 0)
    return <span className="small faint">{say('noInstances')}</span>;
  const { applied, pending, rejected, selected } = releaseCounts(progress);
  const awaiting = Math.min(applied, progress.restartNeeded?.instances ?? 0);
  const text = progressText(progress, say);
  return (
    <div role="img" aria-label={text}>
      <div className="bar" style={{ height: isLarge ? 8 : 6 }}>
        <i style={{ flex: applied - awaiting }} />
        {awaiting > 0 && <i style={{ flex: awaiting, background: 'var(--warn)' }} />}
        <i className="bad" style={{ flex: rejected }} />
        <i className="wait" style={{ flex: pending + selected }} />
      </div>
      {!isLarge && <span className="small dim">{text}</span>}
    </div>
  );
}

export function readerCount({ applied, pending, rejected }: Progress): number {
  return applied + pending + rejected;
}

/** Such as `1 of 3 applied, 2 in a trial or rollout`. */
export function progressText(progress: Progress, say: Say): string {
  const { applied, failed, selected } = releaseCounts(progress);
  const { restartNeeded, overridden } = progress;
  const all = readerCount(progress);
  const parts = [
    // Failing instances are not counted as applied, and "0 of 2 applied" would suggest that the release has not arrived.
    failed > 0 ? say('failedOf', { failed, all }) : say('appliedOf', { applied, all }),
    selected > 0 && say('releaseSelected', { count: selected }),
    restartNeeded && say('restartOn', { count: restartNeeded.instances }),
    overridden && say('explainOverridden', { count: overridden.instances }),
  ];
  return parts.filter(Boolean).join(say('comma'));
}
