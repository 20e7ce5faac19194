import { decodeInstance, encodeInstance, type InstanceRow } from '@conclave/config-model';
import { expect, it } from 'vitest';
import { decodeReport } from './instance-reports.js';

const row: InstanceRow = {
  sdk: '0.5.0',
  labels: { zone: 'a' },
  address: '10.0.0.7',
  capabilities: ['preflight'],
  keyIds: ['key'],
  namespaces: new Map([
    [
      'shop/main',
      {
        state: 'rejected',
        release: 3n,
        sha256: 'new',
        outcome: { state: 'working' },
        extends: new Map([['pay/new', { release: 1n, sha256: 'base' }]]),
        running: {
          release: 2n,
          sha256: 'old',
          extends: new Map([['pay/old', { release: 4n, sha256: 'base' }]]),
        },
      },
    ],
  ]),
};

it.each(['0.6.0', '0.6.1-rc.1', '0.10.0', '1.0.0'])('leaves a report of SDK %s unchanged', (sdk) => {
  const text = encodeInstance({ ...row, sdk });
  expect(decodeReport(text)).toEqual(decodeInstance(text));
});

it.each(['0.5.9', '0.1.0', '', '7', 'latest'])('keeps only what an instance of SDK %j uses', (sdk) => {
  const bases = new Map([
    ['pay/new', { release: 1n, sha256: 'base' }],
    ['pay/old', { release: 4n, sha256: 'base' }],
  ]);
  expect(decodeReport(encodeInstance({ ...row, sdk }))).toEqual({
    ...row,
    sdk,
    isUnsupported: true,
    capabilities: [],
    namespaces: new Map([['shop/main', { state: 'rejected', release: 3n, sha256: 'new', extends: bases }]]),
  });
});

it('reads the same from the copy that is stored for a missing instance', () => {
  const report = decodeReport(encodeInstance(row));
  expect(decodeReport(encodeInstance(report))).toEqual(report);
});
