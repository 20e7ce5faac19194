import { useTexts } from '../texts/texts.js';
import { useIsProtected } from './approval-queries.js';

/** The text of the release button. In a protected environment, the button releases only what is approved. */
export function ReleaseLabel({
  env,
  isTried,
  isReleaser,
  count,
}: {
  readonly env: string;
  readonly isTried: boolean;
  readonly isReleaser: boolean;
  readonly count: number;
}): string {
  const { say } = useTexts();
  const isProtected = useIsProtected(env);
  return isProtected
    ? say(isReleaser ? 'approvalRequest' : 'approvalRequestOnly')
    : say(isTried ? 'releaseToAll' : 'releaseToInstances', { count });
}
