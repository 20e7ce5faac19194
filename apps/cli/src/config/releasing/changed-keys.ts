import { changedKeysOf, hasKeyNotes, type Progress, progressOfChange } from '@conclave/center-api';
import { type ConfigSession } from '../base/session.js';

/** Limits the overrides and needed restarts to the keys that the release has changed. If those are unknown, it keeps all. */
export async function aboutChangedKeys(
  { center, env }: ConfigSession,
  progress: Progress,
): Promise<Progress> {
  if (!hasKeyNotes(progress)) return progress;
  const detail = await center.releaseDetail({ ...progress, env }, progress.release).catch(() => undefined);
  return progressOfChange(progress, detail && changedKeysOf(detail));
}
