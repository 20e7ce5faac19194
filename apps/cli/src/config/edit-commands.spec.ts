import { CenterError } from '@conclave/center-api';
import { expect, it } from 'vitest';
import { set } from './edit-commands.js';
import { type ConfigSession } from './session.js';

it.each([
  ['missing', {}, 'not found, or add --create'],
  ['deleted', { reason: 'deleted' }, 'not found'],
] as const)('recommends --create only where it works: %s namespace', async (_state, more, message) => {
  const editDraft = (): Promise<never> =>
    Promise.reject(new CenterError({ code: 'not-found', message: 'not found', ...more }));
  const approvals = { list: () => Promise.resolve({ requests: [] }) };
  const session = { env: 'prod', center: { editDraft, approvals } } as unknown as ConfigSession;
  await expect(set(session, 'shop/tmp', ['a=1'], {})).rejects.toMatchObject({ message });
});
