import { CenterError } from '@conclave/center-api';
import { expect, it, vi } from 'vitest';
import { withPolicy } from './policy-flags.js';

it('sends a bake without the default timeout, which would end it', async () => {
  const sent = await withPolicy({ wait: true, bake: '5m' }, async (fields) => fields);
  expect(sent).toEqual({ policy: { percentage: 100, bakeMs: 300_000 } });
});

it.each([
  [{ bake: '1s' }, 'bakeMs'],
  [{ bake: '1s' }, 'policy'],
  [{ expectErrors: 'maintenance' }, 'expectErrors'],
])('does not release without %j when an older center rejects %s', async (flags, field) => {
  const error = new CenterError({ code: 'invalid', message: `property ${field} should not exist` });
  const send = vi.fn<() => Promise<never>>(() => Promise.reject(error));
  await expect(withPolicy({ wait: true, ...flags }, send)).rejects.toThrow('too old for --');
  expect(send).toHaveBeenCalledOnce();
});
