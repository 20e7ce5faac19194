import { describe, expect, it } from 'vitest';
import {
  etcdElectionName,
  etcdLockName,
  parseScopedKey,
  type Scope,
  scopedNamePrefix,
  scopeFolders,
  scopePrefix,
} from './scopes.js';

const app: Scope = { kind: 'app', env: 'prod', app: 'shop' };

describe('scope keys', () => {
  it('are a stored format', () => {
    expect(etcdLockName(app, 'invoice/7')).toBe('/conclave/scopes/prod/shop/locks/invoice%2F7');
    expect(etcdLockName({ kind: 'env', env: 'prod' }, 'a')).toBe('/conclave/scopes/prod/_env/locks/a');
    expect(etcdLockName({ kind: 'global' }, '5%')).toBe('locks/5%25');
    expect(etcdElectionName({ kind: 'global', keyPrefix: 'shop/' }, 'a')).toBe('shop/elections/a');
  });

  it('keep an app named like the reserved segment out of the environment scope', () => {
    expect(scopePrefix({ kind: 'app', env: 'prod', app: '_env' })).toBe('/conclave/scopes/prod/%5Fenv/');
  });

  it('parse back to the scope, folder and name that built them', () => {
    const scopes: Scope[] = [
      app,
      { kind: 'app', env: 'DEV', app: '_env' },
      { kind: 'env', env: 'a/b' },
      { kind: 'global' },
      { kind: 'global', keyPrefix: 'locks/' },
    ];
    const parts = ['a', '/', '%', '2F', '25', '锁', '.ceded'];
    const names = parts.flatMap((a) => parts.flatMap((b) => parts.map((c) => a + b + c)));
    for (const scope of scopes)
      for (const [at, name] of names.entries()) {
        const named = { scope, folder: scopeFolders[at % scopeFolders.length] ?? 'locks', name };
        const keyPrefix = scope.kind === 'global' ? scope.keyPrefix : 'other/';
        const parsed = parseScopedKey(`${scopedNamePrefix(named)}read/1f`, keyPrefix);
        expect(parsed).toEqual({ ...named, rest: 'read/1f' });
      }
  });

  it.each([
    'elections/jobs.ceded',
    'locks//1f',
    'locks/5%/1f',
    'other/a/1f',
    '/conclave/scopes/prod/shop',
    '/conclave/scopes/PROD/shop/locks/a/1f',
    '/conclave/scopes/prod/_other/locks/a/1f',
  ])('do not include %s', (key) => {
    expect(parseScopedKey(key)).toBeUndefined();
  });
});
