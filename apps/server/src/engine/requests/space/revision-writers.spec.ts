import { expect, it } from 'vitest';
import { AppAccount } from './app-accounts.js';
import { RevisionWriters } from './revision-writers.js';

it('forgets the oldest writers at its limit, and never names a wrong one', () => {
  const apps = [new AppAccount('dev', 'even'), new AppAccount('dev', 'odd')];
  const writers = new RevisionWriters();
  for (let revision = 1; revision <= 200_001; revision++) writers.setFrom(revision, apps[revision % 2]);
  expect([1, 50_000, 50_001, 200_000].map((revision) => writers.at(revision))).toEqual([
    'by-key',
    'by-key',
    apps[1],
    apps[0],
  ]);
});
