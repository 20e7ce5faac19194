import { type AppToken } from '@conclave/center-api';
import { type Say } from '../../texts/texts.js';

/** The number of clients that use a token. It never calls a token unused whose clients the center cannot see. */
export function usageText({ clients, isUsageUnknown = false }: AppToken, say: Say): string {
  return clients === 0 && isUsageUnknown ? say('usageUnknown') : say('programCount', { count: clients });
}
