import {
  type AppliedRelease,
  encodeInstance,
  type InstanceRow,
  preflightCapability,
} from '@conclave/config-model';
import { expect, it } from 'vitest';
import { combinedRow, sharedRow } from './combined-report.js';

function rowWith(base: { release: bigint; gray?: string }): InstanceRow {
  const bases = new Map([['shop/common', { sha256: 'b', ...base }]]);
  const applied: AppliedRelease = { state: 'applied', release: 4n, sha256: 'a', extends: bases };
  const identity = {
    host: 'h',
    address: '127.0.0.1',
    pid: 1,
    sdk: '0',
    startedAt: 0,
    labels: {},
    capabilities: [preflightCapability],
  };
  return { ...identity, namespaces: new Map([['shop/env', applied]]) };
}

it.each([
  [{ release: 1n }, { release: 2n }, { release: 1n, sha256: 'b' }],
  [{ release: 2n }, { release: 1n }, { release: 1n, sha256: 'b' }],
  [{ release: 1n }, { release: 2n, gray: 'canary' }, { release: 2n, sha256: '' }],
])('reports a base only as far as the wrapper and its module both have it (%#)', (own, module, expected) => {
  const member = {
    row: encodeInstance(rowWith(module)),
    earlierRow: undefined,
    request: async () => undefined,
  };
  const { namespaces } = combinedRow(rowWith(own), [member]);
  expect(namespaces.get('shop/env')?.extends?.get('shop/common')).toEqual(expected);
});

it('keeps the paths that any client of a process may have outdated, in either order', () => {
  const paths = { awaitsRestart: ['PORT'], changedSinceStartup: ['ISSUER'] };
  const plain = rowWith({ release: 1n });
  const applied = {
    ...rowWith({ release: 1n, ...paths }).namespaces.get('shop/env')!,
    ...paths,
    readAtStartup: ['ISSUER'],
  };
  const module = { ...plain, namespaces: new Map([['shop/env', applied]]) };
  for (const { namespaces } of [sharedRow(module, [plain]), sharedRow(plain, [module, module])])
    expect(namespaces.get('shop/env')).toEqual(applied);
});
