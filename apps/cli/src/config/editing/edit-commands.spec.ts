import { CenterError } from '@conclave/center-api';
import { expect, it } from 'vitest';
import { set } from './edit-commands.js';
import { type ConfigSession } from '../base/session.js';

it.each([
  ['not found; create it first', 'not found; create it first, or add --create'],
  ['it was deleted; restore it', 'it was deleted; restore it'],
])('recommends --create only where it works: %s', async (reported, message) => {
  const editDraft = (): Promise<never> =>
    Promise.reject(new CenterError({ code: 'not-found', message: reported }));
  const approvals = { list: () => Promise.resolve({ requests: [] }) };
  const session = {
    env: 'prod',
    center: { editDraft, effective: editDraft, approvals },
  } as unknown as ConfigSession;
  await expect(set(session, 'shop/tmp', ['a=1'], {})).rejects.toMatchObject({ message });
});
