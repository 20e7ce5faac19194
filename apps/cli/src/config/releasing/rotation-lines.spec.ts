import { expect, it } from 'vitest';
import { rotationLines } from './rotation-lines.js';

it.each([
  [{ state: 'untested' }, /no longer use .* the new one is untested; make a call/],
  [{ state: 'baking' }, /a rollback can still restore/],
  [{ state: 'rolled-back' }, /is a rollback.*do not revoke/],
  [{ state: 'unverified', errorCodes: ['42501'] }, /work has failed.*queries have failed .*42501/],
] as const)('says why to keep the previous secret for %j', (use, text) => {
  const counts = { closed: 1, open: 0, unconfirmed: 1 };
  const instances = [{ instance: 'pod-1', ...use }];
  const lines = rotationLines([{ path: 'KEY', release: '2', isSecret: true, ...counts, instances }]);
  expect(lines.join()).toMatch(text);
});
