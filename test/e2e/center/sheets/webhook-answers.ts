import { type Webhook } from '@conclave/center-api';
import { type Answer } from './answers.js';

export const withRetryingWebhook: Answer = (path, _, answer) => {
  if (path !== '/webhooks') return answer;
  const now = Date.now();
  const webhook: Webhook = {
    name: 'deploys',
    url: 'https://ci.example.com/hooks/conclave',
    envs: ['prod'],
    apps: [],
    events: [],
    createdAt: now - 86_400_000,
    delivery: {
      state: 'retrying',
      delivered: 41,
      dropped: 0,
      lastAttempt: { at: now - 55_000, delivered: false, status: 500 },
      nextAttemptAt: now + 65_000,
      waiting: { count: 3, hasMore: false },
    },
  };
  return [webhook];
};
