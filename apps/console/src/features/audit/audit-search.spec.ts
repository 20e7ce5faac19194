import { auditActions } from '@conclave/center-api';
import { expect, it } from 'vitest';
import { auditQuery, auditSearch } from './audit-search.js';

it('keeps what an address says, as far as it can be', () => {
  const given = {
    by: 'Li',
    changed: 5,
    app: '',
    action: 'released',
    since: '2026-03-01T14:05Z',
    until: 'soon',
  };
  const search = auditSearch(given);
  expect(search).toEqual({ by: 'Li', changed: '5', action: 'released', since: '2026-03-01T14:05Z' });
  expect(auditSearch({ ...search, action: 'guessed' })).not.toHaveProperty('action');
});

it('means the same minute in every time zone', () => {
  const search = auditSearch({ since: '2026-03-01T14:05:59+02:00', until: '2026-03-01T14:05Z' });
  expect(search.since).toBe('2026-03-01T12:05Z');
  expect(auditQuery('prod', search)).toEqual({
    env: 'prod',
    since: Date.UTC(2026, 2, 1, 12, 5),
    until: Date.UTC(2026, 2, 1, 14, 5),
  });
});

it('accepts every audited action', () => {
  expect(auditActions.map((action) => auditSearch({ action }).action)).toEqual(auditActions);
});
