import { expect, it } from 'vitest';
import { accessEn } from './access.js';
import { bringingEn } from './bringing.js';
import { changesEn } from './changes.js';
import { clusterEn } from './cluster.js';
import { compareEn } from './compare.js';
import { coordinationEn } from './coordination.js';
import { en, type TextKey } from './en.js';
import { evidenceEn } from './evidence.js';
import { requestsEn } from './requests.js';
import { verdictsEn } from './verdicts.js';
import { findingEn } from './finding.js';
import { homeEn } from './home.js';
import { appRestoreEn } from './app-restore.js';
import { importEn } from './import-export.js';
import { jobsEn } from './jobs.js';
import { loginEn } from './login.js';
import { approvalsEn } from './approvals.js';
import { auditActionsEn } from './audit-actions.js';
import { declaredEn } from './declared.js';
import { lifecycleEn } from './lifecycle.js';
import { preflightEn } from './preflight.js';
import { restoreEn } from './restore.js';
import { rolloutsEn } from './rollouts.js';
import { scheduledJobsEn } from './scheduled-jobs.js';
import { secretsEn } from './secrets.js';
import { sharingEn } from './sharing.js';
import { signInEn } from './sign-in.js';
import { ago, until } from './time.js';
import { trialEn } from './trial.js';
import { usersEn } from './users.js';
import { webhooksEn } from './webhooks.js';
import { zh } from './zh.js';

it('no text takes the place of another one', () => {
  const keys = [
    accessEn,
    bringingEn,
    changesEn,
    clusterEn,
    compareEn,
    coordinationEn,
    evidenceEn,
    requestsEn,
    verdictsEn,
    findingEn,
    homeEn,
    appRestoreEn,
    importEn,
    jobsEn,
    loginEn,
    approvalsEn,
    auditActionsEn,
    declaredEn,
    lifecycleEn,
    preflightEn,
    restoreEn,
    rolloutsEn,
    scheduledJobsEn,
    secretsEn,
    sharingEn,
    signInEn,
    trialEn,
    usersEn,
    webhooksEn,
  ].flatMap(Object.keys);
  expect(keys.filter((key, at) => keys.indexOf(key) !== at)).toEqual([]);
});

const placeholder = /\{\{.*?\}\}/g;

/** ASCII punctuation is allowed only inside code, such as `.env`, `app.yaml` or `name:password`. */
function hasHalfWidthPunctuation(text: string): boolean {
  const prose = text.replace(placeholder, '值').replace(/(?<!\p{Script=Han})[.:](?=\w)/gu, '');
  return /[,.:;!?()"']/.test(prose);
}

it.each([
  '已发布.',
  '原因: {{error}}',
  '{{a}}:{{b}}',
  '说明(选填)',
  '加载中...',
  '使用 SDK, 重启',
  '目标:dev',
])('detects the half-width punctuation in %s', (text) => expect(hasHalfWidthPunctuation(text)).toBe(true));

it('uses full-width punctuation in Chinese', () => {
  expect(Object.values(zh).filter(hasHalfWidthPunctuation)).toEqual([]);
});

it('separates Chinese from Latin letters and digits with a space', () => {
  expect(Object.values(zh).filter((text) => /\p{Script=Han}\w|\w\p{Script=Han}/u.test(text))).toEqual([]);
});

it('uses the same placeholders in both languages', () => {
  const placeholders = (text: string): string => [...new Set(text.match(placeholder))].sort().join();
  // Chinese has no singular form.
  const keys = (Object.keys(en) as TextKey[]).filter((key) => !key.endsWith('_one'));
  expect(keys.filter((key) => placeholders(en[key]) !== placeholders(zh[key]))).toEqual([]);
});

it.each([
  [0, 'just now', '刚刚'],
  [57_000, '57 seconds ago', '57 秒前'],
  [180_000, '3 minutes ago', '3 分钟前'],
  [7_200_000, '2 hours ago', '2 小时前'],
  [432_000_000, '5 days ago', '5 天前'],
])('formats an age of %i ms', (age, english, chinese) => {
  expect([ago(0, 'en', age), ago(0, 'zh', age)]).toEqual([english, chinese]);
});

it('formats the remaining time of a trial', () => {
  expect([until(540_000, 'en', 0), until(540_000, 'zh', 0)]).toEqual(['9 minutes', '9 分钟']);
});

it('formats no number twice, which would show NaN from 1,000 on', () => {
  const texts = [...Object.values(en), ...Object.values(zh)];
  expect(texts.filter((text) => /\{\{(?!count,)\w+, number/.test(text))).toEqual([]);
});

it('has no malformed placeholder, which would be shown as it is', () => {
  const texts = [...Object.values(en), ...Object.values(zh)];
  expect(texts.filter((text) => /[{}]/.test(text.replace(/\{\{[^{}]+\}\}/g, '')))).toEqual([]);
});
