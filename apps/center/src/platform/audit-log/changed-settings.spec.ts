import { expect, it } from 'vitest';
import { changedSettings } from './changed-settings.js';

it('lists the old and the new value of each changed setting', () => {
  const before = { production: true, enforcePreflight: true, description: 'live', allowedGroups: [] };
  expect(changedSettings(before, { production: true, allowedGroups: ['ops', 'dev'] })).toEqual([
    { setting: 'enforcePreflight', before: true, after: false },
    { setting: 'description', before: 'live' },
    { setting: 'allowedGroups', after: 'ops, dev' },
  ]);
});

it('treats a missing switch as off, and an empty list as missing', () => {
  expect(changedSettings(undefined, { public: false, envs: [], description: '' })).toBeUndefined();
});

it('copies no credential', () => {
  const row = { clientSecret: 'new', url: 'https://chat.example/token', secret: 'key', password: 'word' };
  expect(changedSettings({ clientSecret: 'old' }, row)).toStrictEqual([{ setting: 'clientSecret' }]);
});
