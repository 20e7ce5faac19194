import { type KeyRight } from '@conclave/center-api';
import { describe, expect, it } from 'vitest';
import { declaredRights, familyOf, withFamily } from './proposed-rights.js';
import { usedRights } from './used-rights.js';

const prefix = (key: string): KeyRight => ({ key, isPrefix: true, access: 'readwrite' });

describe('proposed permissions', () => {
  it.each([
    ['invoice/7', 'invoice/'],
    ['shop/invoice/INV-7', 'shop/invoice/'],
    ['tenant:7:report', 'tenant:'],
    ['v2/user/alice', 'v2/user/'],
    ['order-1042', 'order-'],
    ['order-fabcdeab-12', 'order-'],
    ['nightly-report', undefined],
    ['/7', undefined],
  ])('widen the name %s to %s', (name, family) => expect(familyOf(name)).toBe(family));

  it('have one entry for all IDs, and names of this environment only', () => {
    const seen = [
      ...['locks/invoice%2F1/', 'locks/invoice%2F2/', 'team/rwlocks/stock/', 'topics/a%2F1/'],
      ...['prod/_env', 'dev/_env', 'prod/bank'].map((scope) => `/conclave/scopes/${scope}/locks/db%2F1/`),
    ];
    expect(usedRights(seen.map(prefix).map(withFamily), 'prod').map(({ name, key }) => [name, key])).toEqual([
      ['db/*', '/conclave/scopes/prod/_env/locks/db%2F'],
      ['invoice/*', 'locks/invoice%2F'],
      ['stock', 'team/rwlocks/stock/'],
      ['a/1', 'topics/a%2F1/'],
    ]);
  });

  it('let a client that was only seen watching its lock take it again', () => {
    const seen = ['locks/job/', 'elections/main/'].map(
      (key) => ({ ...prefix(key), access: 'read' }) as const,
    );
    expect(seen.map(withFamily).map(({ access }) => access)).toEqual(['readwrite', 'read']);
  });

  it('include a declared schedule, but nothing wider that a report claims', () => {
    const prefixes = ['team/schedules/nightly/', '', 'bank/', 'team/schedules/'];
    const declared = [{ folder: 'schedules', name: 'nightly', prefixes }] as const;
    const rights = declaredRights([{ scope: 'global', keyPrefix: 'team/', leases: [], declared }]);
    expect(usedRights(rights)).toMatchObject([{ use: 'schedule', name: 'nightly' }]);
  });
});
