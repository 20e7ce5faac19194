import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { hasProgram } from '../../members/member-process.js';
import { alertRules, centerAlertRules, rulesFolder, unmatchedSelectors } from './alert-rules.js';

describe('the alert rules', () => {
  const tests = join(rulesFolder, 'alerts.test.yaml');

  it.skipIf(!hasProgram('promtool'))('pass `promtool test rules`', () => {
    // By default, Go spends much of this run on garbage collection.
    const env = { ...process.env, GOGC: '800', GOMAXPROCS: '1' };
    const { status, stdout, stderr } = spawnSync('promtool', ['test', 'rules', tests], {
      encoding: 'utf8',
      env,
    });
    expect(status, `${stdout}${stderr}`).toBe(0);
  });

  it('each fire in one of those tests', () => {
    const text = readFileSync(tests, 'utf8');
    expect(
      [...alertRules, ...centerAlertRules].filter(({ alert }) => !text.includes(`alertname="${alert}"`)),
    ).toEqual([]);
  });

  it('each have a next step in the docs', () => {
    const page = readFileSync(join(rulesFolder, '../../docs/operations/monitoring.md'), 'utf8');
    expect(
      [...alertRules, ...centerAlertRules].filter(({ alert }) => !page.includes(`| \`${alert}\` |`)),
    ).toEqual([]);
  });

  // helm.spec.ts runs this check against real members.
  it('are checked for misspelled metrics and label values', () => {
    const expr = 'histogram_quantile(1, a_b{job=~"x", kind="one"}) + a_b{kind="two"} + a_c + a_c_total';
    const scraped = 'a_b{kind="one"} 1\na_c_total 1';
    expect(unmatchedSelectors([{ alert: 'Planted', expr }], scraped)).toEqual(['a_b{kind="two"}', 'a_c']);
  });
});
