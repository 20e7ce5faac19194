import { type ActivityEntry } from '@conclave/center-api';
import { type Say } from '../../texts/texts.js';

const actions = ['link-approved', 'link-rejected', 'grant-added', 'grant-revoked'] as const;
type SharingAction = (typeof actions)[number];

export function isSharingAction(action: string): action is SharingAction {
  return actions.some((each) => each === action);
}

/** The sentence for a decision on a link or a token's grant. */
export function sharingSentence(say: Say, action: SharingAction, entry: ActivityEntry): string {
  const { app = '', namespace = '', subject = '', detail = '' } = entry;
  return say(`action_${action}`, { name: `${app} / ${namespace}`, subject, detail });
}
