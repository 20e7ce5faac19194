import { expect, it } from 'vitest';
import { policyFields } from './policy-flags.js';

it('sends a bake without the default timeout, which would end it', () => {
  expect(policyFields({ wait: true, bake: '5m' })).toEqual({ policy: { percentage: 100, bakeMs: 300_000 } });
});
