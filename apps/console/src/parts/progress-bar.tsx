import { type Progress } from '@conclave/center-api';
import { useTexts } from '../texts/texts.js';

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
  const { applied = 0, pending = 0, rejected = 0, failed = 0 } = progress ?? {};
  const all = applied + pending + rejected;
  if (all === 0) return <span className="small faint">{say('noInstances')}</span>;
  const awaiting = progress?.restartNeeded?.instances ?? 0;
  const overriding = progress?.overridden?.instances ?? 0;
  const text =
    // Failing instances are not counted as applied, and "0 of 2 applied" would suggest that the release has not arrived.
    (failed > 0 ? say('failedOf', { failed, all }) : say('appliedOf', { applied, all })) +
    (awaiting > 0 ? say('comma') + say('restartOn', { count: awaiting }) : '') +
    (overriding > 0 ? say('comma') + say('explainOverridden', { count: overriding }) : '');
  return (
    <div role="img" aria-label={text}>
      <div className="bar" style={{ height: isLarge ? 8 : 6 }}>
        <i style={{ flex: applied - awaiting }} />
        {awaiting > 0 && <i style={{ flex: awaiting, background: 'var(--warn)' }} />}
        <i className="bad" style={{ flex: rejected }} />
        <i className="wait" style={{ flex: pending }} />
      </div>
      {!isLarge && <span className="small dim">{text}</span>}
    </div>
  );
}
