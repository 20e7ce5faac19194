import { describe, expect, it } from 'vitest';
import { UnauthorizedError } from '../../base/errors.js';
import { withGrant } from './permission-error.js';
import { Scopes, type ScopeSettings } from './scopes.js';

function messageFor(settings: Partial<ScopeSettings>): string {
  const token = { username: 'shop@prod/k3f9xq', app: 'shop', env: 'prod' };
  const scopes = new Scopes({ scope: 'app', migrateFrom: undefined, keyPrefix: '', ...token, ...settings });
  const denied = new UnauthorizedError('permission denied', { reason: 'PermissionDenied' });
  return (withGrant(denied, scopes, scopes.locate('locks', 'nightly', {})) as Error).message;
}

describe('a permission error', () => {
  it.each<[Partial<ScopeSettings>, string]>([
    [{ env: 'staging' }, 'staging'],
    [{ env: 'staging', scope: 'env' }, 'staging'],
    [{ app: 'pay' }, 'pay in prod'],
  ])('recommends another token instead of a grant for %j', (settings, used) => {
    expect(messageFor(settings)).toContain(`token is for shop in prod, but the client uses ${used};`);
    expect(messageFor(settings)).not.toContain('grant-permission');
  });

  it.each<Partial<ScopeSettings>>([
    {},
    { app: 'pay', scope: 'env' },
    { env: 'staging', scope: 'global' },
    { env: 'staging', username: 'shop' },
    { app: 'Shop', username: '%53hop@prod/k3f9xq' },
  ])('recommends a grant for %j', (settings) => expect(messageFor(settings)).toContain('grant-permission'));
});
