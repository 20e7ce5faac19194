import { expect, it } from 'vitest';
import { changedKeysOf, pathsAmong, progressOfChange } from './changed-keys.js';
import { type Progress } from './instance.js';

const progress: Progress = {
  ...{ app: 'shop', namespace: 'main', release: '2', applied: 3, pending: 0, rejected: 0, laggards: [] },
  overridden: { instances: 3, paths: ['port'] },
  restartNeeded: { instances: 2, paths: ['pool.max', 'region'] },
};

it('selects the paths that are, contain or lie within a changed key', () => {
  const paths = ['db', 'pool.max', 'port', 'portal', 'hosts.a.b'];
  expect(pathsAmong(paths, ['db.host', 'pool', 'port', String.raw`hosts.a\.b`])).toEqual([
    'db',
    'pool.max',
    'port',
    'hosts.a.b',
  ]);
  expect(pathsAmong(paths, ['']), 'a text document').toEqual(paths);
});

it('drops the overrides and restarts that concern other keys', () => {
  expect(progressOfChange(progress, ['pool.max'])).toMatchObject({
    overridden: undefined,
    restartNeeded: { instances: 2, paths: ['pool.max'] },
  });
});

it('keeps them when other bases may have changed any key', () => {
  const settings = [{ setting: 'extends', before: '', after: 'infra/base' }] as const;
  expect(progressOfChange(progress, changedKeysOf({ changes: [], settings }))).toEqual(progress);
});
