import { type ReactElement } from 'react';
import { pathsText } from '../../parts/path-text.js';
import { useTexts } from '../../texts/texts.js';

/** Names the changed keys that keep their startup value. */
export function RestartNote({
  paths,
}: {
  readonly paths: readonly string[] | undefined;
}): ReactElement | null {
  const { say } = useTexts();
  if (paths === undefined) return null;
  return (
    <span className="chip warn" style={{ height: 'auto', whiteSpace: 'normal', overflowWrap: 'anywhere' }}>
      {say('restartFor', { paths: pathsText(paths, say) })}
    </span>
  );
}

/** Names the changed live variables that code has read during startup. */
export function StartupReadNote({
  paths,
}: {
  readonly paths: readonly string[] | undefined;
}): ReactElement | null {
  const { say } = useTexts();
  if (paths === undefined) return null;
  return (
    <div style={{ color: 'var(--warn)', marginTop: 6, overflowWrap: 'anywhere' }}>
      {say('startupReadNote', { paths: pathsText([...new Set(paths)], say) })}
    </div>
  );
}
