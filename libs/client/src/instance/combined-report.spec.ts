import {
  type AppliedRelease,
  encodeInstance,
  encodeVerdict,
  type InstanceRow,
  preflightCapability,
  requestsCapability,
} from '@conclave/config-model';
import { expect, it } from 'vitest';
import { combinedRow, combinedVerdict } from './combined-report.js';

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
  const { namespaces } = combinedRow([rowWith(own)], [member]);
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
  for (const { namespaces } of [combinedRow([module, plain], []), combinedRow([plain, module, module], [])])
    expect(namespaces.get('shop/env')).toEqual(applied);
});

it('reports the oldest SDK version of an instance, whichever client writes the row', () => {
  const older = { ...rowWith({ release: 1n }), sdk: '0.9.0' };
  const newer = { ...older, sdk: '0.10.0' };
  const member = { row: encodeInstance(older), earlierRow: undefined, request: async () => undefined };
  expect(combinedRow([newer], [member]).sdk).toBe('0.9.0');
  expect(combinedRow([newer, older], []).sdk).toBe('0.9.0');
  expect(combinedRow([older, newer], []).sdk).toBe('0.9.0');
});

it("has the request counts of each of the wrapper's processes once", () => {
  const own = rowWith({ release: 1n });
  const row = encodeInstance({ ...own, capabilities: [preflightCapability, requestsCapability] });
  const member = { row, earlierRow: undefined, request: async () => undefined };
  expect(combinedRow([own], [member]).capabilities).toContain(requestsCapability);
  const passed = { validators: 0, violations: [] };
  const responses = ['a', 'b', 'a'].map((counter) =>
    encodeVerdict({ hash: '', ...passed, requests: [{ counter, routes: [] }] }),
  );
  expect(combinedVerdict(passed, responses)?.requests?.map(({ counter }) => counter)).toEqual(['a', 'b']);
});
