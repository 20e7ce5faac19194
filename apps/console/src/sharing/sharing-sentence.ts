import { type ActivityEntry } from '@conclave/center-api';
import { type Say } from '../texts/texts.js';

const actions = ['link-approved', 'link-rejected', 'grant-added', 'grant-revoked'] as const;

/** The sentence for a decision on a link or a token's grant; undefined for other actions. */
export function sharingSentence(say: Say, entry: ActivityEntry): string | undefined {
  const { app = '', namespace = '', subject = '', detail = '' } = entry;
  const action = actions.find((each) => each === entry.action);
  return action && say(`action_${action}`, { name: `${app} / ${namespace}`, subject, detail });
}
