import { type WaitingEvents } from '@conclave/center-api';
import { type Say } from '../../texts/texts.js';

export function waitingText({ count, hasMore }: WaitingEvents, say: Say): string {
  return hasMore ? say('webhookWaitingMore', { number: count }) : say('webhookWaiting', { count });
}
