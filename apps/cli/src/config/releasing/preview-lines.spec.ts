import { type RolloutCanary, type RolloutPreview } from '@conclave/center-api';
import { expect, it } from 'vitest';
import { previewLines, withActualCanaries } from './rollout-lines.js';

const named = (instance: string): RolloutCanary => ({ app: 'shop', instance, state: 'pending' });
const preview: RolloutPreview = {
  ...{ readers: 3, eligible: 3, unchecked: 0, uncounted: 0 },
  steps: [
    { target: '1', size: 1, added: [named('jobs-1')] },
    { target: '100%', size: 3, added: [named('web-1'), named('web-2')] },
  ],
};

it.each([
  ['jobs-1', ['step 1 (1): 1 instance, adds jobs-1', 'step 2 (100%): 3 instances, adds web-1, web-2']],
  ['web-1', ['step 1 (1): 1 instance, adds web-1', 'step 2 (100%): 3 instances, adds 2 more']],
])('names the canary %s that the start has selected', (canary, lines) => {
  expect(previewLines(withActualCanaries(preview, { canaries: [named(canary)] })).slice(1)).toEqual(lines);
});
