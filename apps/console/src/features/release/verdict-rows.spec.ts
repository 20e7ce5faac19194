import { type Evidence, type Verdict } from '@conclave/center-api';
import { lateStartReasons } from '@conclave/config-model';
import { createInstance } from 'i18next';
import { expect, it } from 'vitest';
import { chineseReason } from '../../texts/center-errors.js';
import { en } from '../../texts/en.js';
import { type Say } from '../../texts/texts.js';
import { verdictRows } from './verdict-rows.js';

const texts = createInstance();
await texts.init({ lng: 'en', resources: { en: { translation: en } }, keySeparator: false });
const say: Say = (key, values = {}) => texts.t(key, values);

function restarting(state: Verdict['state'], reason?: string): Verdict {
  const evidence: Evidence[] = [
    { app: 'shop', state: 'pending', cause: 'restart', count: 1, instances: ['pod-1'], reason },
  ];
  const documents = [{ app: 'shop', namespace: 'billing', release: '2', evidence }];
  return { env: 'prod', state, policy: { rollBack: 'never' }, documents, observedMs: 0 };
}

it.for([
  ['pending', 'Waiting for 1: pod-1', 'The application is restarting.'],
  ['timed-out', 'No result from 1: pod-1', 'The application is restarting.'],
  ['superseded', 'No result from 1: pod-1', undefined],
  ['failed', 'No result from 1: pod-1', undefined],
] as const)('describes a restarting instance in a verdict that is %s', ([state, text, detail]) => {
  expect(verdictRows(restarting(state), say, String)).toEqual([{ tone: 'wait', text, detail }]);
});

it.for(Object.values(lateStartReasons))('shows and translates the reason "%s"', (reason) => {
  const verdict = restarting('pending', reason);
  expect(verdictRows(verdict, say, String)).toMatchObject([{ detail: reason }]);
  expect(verdictRows(verdict, say, chineseReason)[0]?.detail).toMatch(/^启动比平时慢/);
});
