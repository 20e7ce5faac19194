import { type Instance } from '@conclave/center-api';
import { describe, expect, it } from 'vitest';
import { labelGroups } from './label-groups.js';

const instance = (name: number, app: string, labels: Record<string, string>): Instance => ({
  env: 'prod',
  app,
  instance: `pod-${name}`,
  sdk: '0.6.0',
  state: 'up-to-date',
  labels,
  namespaces: [],
});

describe('the groups of affected instances', () => {
  it('have the labels that many share, and not those that name one instance', () => {
    const pods = Array.from({ length: 12 }, (_, at) =>
      instance(at, at === 11 ? 'mail' : 'shop', { pod: `p${at}`, zone: at < 8 ? 'a' : 'b' }),
    );
    expect(labelGroups(pods)).toEqual([
      { app: 'shop', labels: 'zone=a', count: 8 },
      { app: 'shop', labels: 'zone=b', count: 3 },
      { app: 'mail', labels: 'zone=b', count: 1 },
    ]);
  });

  it('may have no label at all', () => {
    expect(labelGroups([instance(1, 'shop', {}), instance(2, 'shop', {})])).toEqual([
      { app: 'shop', labels: '', count: 2 },
    ]);
  });
});
