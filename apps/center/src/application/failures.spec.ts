import { UnauthorizedError } from '@conclave/client';
import { expect, it } from 'vitest';
import { failureOf } from './failures.js';

it('names the remedy for a missing permission, but not for wrong credentials', () => {
  const missing = failureOf(new UnauthorizedError('permission denied', { reason: 'PermissionDenied' }));
  expect(missing).toMatchObject({ code: 'forbidden' });
  expect(missing.message).toMatch(/conclave role grant-permission ROLE readwrite --prefix \/conclave\/$/);
  expect(failureOf(new UnauthorizedError('wrong password', { reason: 'AuthFailed' })).message).toMatch(
    /wrong password; nothing was changed$/,
  );
});
