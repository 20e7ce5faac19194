import { type Suspension } from '@conclave/center-api';
import { useTexts } from '../texts/texts.js';
import { ago } from '../texts/time.js';

export function useSuspensionText(): (suspension: Suspension) => string {
  const { say, language } = useTexts();
  return ({ at, env = '', app, instance, namespace }) => {
    const time = ago(at, language);
    if (app === undefined) return say('suspendedByOthers', { time });
    return say('suspendedBy', { name: [app, instance ?? namespace].filter(Boolean).join('/'), env, time });
  };
}
