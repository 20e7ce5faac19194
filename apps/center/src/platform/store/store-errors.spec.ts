import { TimeoutError, UnauthorizedError, UnavailableError } from '@conclave/client';
import { describe, expect, it } from 'vitest';
import { RejectedCallError, storeFailure } from './store-errors.js';

const effect = 'the request may be only partly applied';

describe('storeFailure', () => {
  it('names the majority for an unavailable store, but not for a timeout', () => {
    expect(storeFailure(new UnavailableError('no leader'))?.message).toContain('majority');
    const timeout = storeFailure(new TimeoutError('deadline exceeded'));
    expect(timeout).toMatchObject({ code: 'unavailable', message: expect.stringContaining('timed out') });
    expect(timeout?.message).not.toContain('majority');
  });

  it('states the effect of a denied write', () => {
    const denial = new UnauthorizedError('etcdserver: permission denied', { reason: 'PermissionDenied' });
    expect(storeFailure(denial)?.message).toContain('nothing was changed');
    expect(storeFailure(denial, effect)?.message).toContain(effect);
  });

  it('states the effect of a rejected change of a user or role', () => {
    const rejection = new RejectedCallError(new Error('etcdserver: permission denied'));
    expect(storeFailure(rejection, effect)).toMatchObject({
      code: 'invalid',
      message: `the store rejected the request: permission denied; ${effect}`,
    });
  });
});
