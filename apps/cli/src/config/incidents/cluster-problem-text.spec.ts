import { type ClusterProblem } from '@conclave/center-api';
import { expect, it } from 'vitest';
import { clusterProblemText } from './cluster-problem-text.js';

it.each([
  [{ kind: 'quota', member: 'b', percent: 91 }, /^member b uses 91% .*; run: conclave alarm recover$/],
  [{ kind: 'certificate-expiring', member: 'a', days: 1 }, /^member a .* within 1 day; renew it$/],
  [{ kind: 'of-a-newer-center' }, /^of-a-newer-center; see the Cluster page/],
])('names the facts and the next step of %j', (problem, text) => {
  expect(clusterProblemText(problem as ClusterProblem)).toMatch(text);
});
