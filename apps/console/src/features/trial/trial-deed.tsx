import { type ActivityEntry } from '@conclave/center-api';
import { parseRef } from '@conclave/config-model';
import { useTexts } from '../../texts/texts.js';

const reasons = ['taken-back', 'replaced', 'released', 'time-over', 'lost'] as const;

/** Shows the beginning or the end of a trial, in the list of actions. */
export function TrialDeed({ entry }: { readonly entry: ActivityEntry }) {
  const { say } = useTexts();
  const { action, instance = '', drafts = [], reason = '' } = entry;
  const name = drafts
    .map(parseRef)
    .map((ref) => `${ref.app} / ${ref.namespace}`)
    .join(say('listSeparator'));
  const known = reasons.find((each) => each === reason);
  const why = known === undefined ? reason : say(`reason_${known}`);
  const key = action === 'trial-started' ? 'action_trial-started' : 'action_trial-ended';
  return say(key, { name, instance, reason: why });
}
