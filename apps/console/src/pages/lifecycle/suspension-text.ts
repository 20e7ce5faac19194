import { type Suspension } from '@conclave/center-api';
import { useAgo } from '../../parts/use-time-text.js';
import { useTexts } from '../../texts/texts.js';

export function useSuspensionText(suspension: Suspension | undefined): string | undefined {
  const { say } = useTexts();
  const time = useAgo(suspension?.at);
  if (suspension === undefined) return undefined;
  const { env = '', app, instance, namespace } = suspension;
  if (app === undefined) return say('suspendedByOthers', { time });
  return say('suspendedBy', { name: [app, instance ?? namespace].filter(Boolean).join('/'), env, time });
}
