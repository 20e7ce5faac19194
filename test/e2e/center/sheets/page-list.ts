import { type Page } from 'playwright-core';
import { type Answer, emptied } from './answers.js';
import { degradedCluster, healthyCluster } from './cluster-answers.js';
import { exampleScope, withLongHeldLock } from './example-locks.js';
import { liveEnv } from './example-releases.js';
import { abortedRollout, blockedDraft, serveRollout } from './rollout-answers.js';
import { withAdministrator, withLogins } from './securing-answers.js';
import {
  asAppAdmin,
  byPipeline,
  typeCliCode,
  withoutRoles,
  withPeople,
  withProvider,
} from './sign-in-answers.js';
import { withRetryingWebhook } from './webhook-answers.js';

export interface ShownPage {
  readonly name: string;
  /** The path after `/console`. */
  readonly path: string;
  /** Brings the page into the state for the picture. */
  readonly prepare?: (page: Page) => Promise<void>;
  /** Changes answers of the center, for a state that the example store is not in. */
  readonly answers?: Answer;
  /** True for pages without the frame, which do not tell that the center is away. */
  readonly isAlone?: boolean;
}

const billing = '/prod/shop/billing';

const job = `/prod/-/jobs?open=${exampleScope}/schedules/invoices`;
const lock = `/prod/-/locks?open=${encodeURIComponent(`${exampleScope}/locks/invoice%2F7`)}`;

const withoutApps: Answer = (path, _, answer) => (path === '/apps' ? [] : answer);
const loggedOut: Answer = (path, _, answer) =>
  path === '/session' ? { needsLogin: true, grants: [], isAdministrator: false } : answer;

const withoutUsers: Answer = (path, _, answer) =>
  path === '/session' ? { needsLogin: true, needsFirstAdministrator: true, grants: [] } : answer;

/** All pages of the console. */
export const pageList: readonly ShownPage[] = [
  { name: 'overview', path: '/prod' },
  { name: 'overview-degraded', path: '/prod', answers: degradedCluster },
  { name: 'overview-elsewhere', path: '/dev' },
  { name: 'config', path: '/prod/-/config' },
  {
    name: 'overview-no-apps',
    path: '/prod',
    answers: (path, search, answer) =>
      /^\/apps$|\/timeline$|^\/status$/.test(path) ? emptied(path, search, answer) : answer,
  },
  { name: 'app-timeline', path: '/prod/shop' },
  {
    name: 'app-restore',
    path: '/prod/shop',
    prepare: (page) => clickIfShown(page, '.row-actions > .button'),
  },
  { name: 'app-config', path: '/prod/shop/-/config' },
  { name: 'app-instances', path: '/prod/shop/-/instances' },
  { name: 'app-locks', path: '/prod/shop/-/locks' },
  { name: 'app-access', path: '/prod/shop/-/access' },
  { name: 'namespace-table', path: billing },
  { name: 'namespace-text', path: `${billing}?view=text` },
  { name: 'namespace-history', path: `${billing}?view=history` },
  { name: 'namespace-compare', path: `${billing}?view=compare` },
  { name: 'namespace-settings', path: `${billing}?view=settings` },
  { name: 'release', path: '/prod/shop/-/release' },
  { name: 'released', path: `${billing}/released` },
  { name: 'released-working', path: `/${liveEnv}/checkout/main/released` },
  { name: 'released-untested', path: `/${liveEnv}/reports/main/released` },
  { name: 'released-failed', path: `/${liveEnv}/invoices/main/released` },
  { name: 'released-rolled-back', path: `/${liveEnv}/orders/main/released/2` },
  { name: 'history-rolled-back', path: `/${liveEnv}/orders/main?view=history&release=2` },
  { name: 'rollout-running', path: `/${liveEnv}/wallet`, prepare: openRollout },
  { name: 'rollout-aborted', path: `/${liveEnv}/refunds`, prepare: openRollout },
  { name: 'release-passed', path: `/${liveEnv}/checkout/-/release` },
  { name: 'release-rejected', path: `/${liveEnv}/reports/-/release` },
  { name: 'table-timings', path: `/${liveEnv}/reports/main` },
  { name: 'instances-canary', path: `/${liveEnv}/wallet/-/instances` },
  { name: 'overview-verdicts', path: `/${liveEnv}` },
  { name: 'unknown-outcome', path: `${billing}/released`, prepare: loseRollback },
  { name: 'instances', path: '/prod/-/instances' },
  { name: 'instance', path: '/prod/-/instances?open=shop/billing-6d5f7c9b8-12' },
  { name: 'releases', path: '/prod/-/releases' },
  { name: 'releases-frozen', path: '/prod/-/releases', prepare: showFrozenRollout },
  { name: 'rollout-frozen', path: '/prod/-/rollouts/example', prepare: showFrozenRollout },
  { name: 'locks', path: '/prod/-/locks' },
  { name: 'lock', path: lock },
  { name: 'lock-force-release', path: lock, prepare: (page) => clickIfShown(page, '.queue-part .button') },
  { name: 'key-prefixes', path: '/prod/-/locks', prepare: (page) => clickIfShown(page, '.title .button') },
  { name: 'overview-long-held', path: '/prod', answers: withLongHeldLock },
  { name: 'jobs', path: '/prod/-/jobs' },
  { name: 'job', path: job },
  { name: 'job-run', path: job, prepare: (page) => clickIfShown(page, '.job-summary .button') },
  { name: 'elections', path: '/prod/-/elections' },
  { name: 'election', path: `/prod/-/elections?open=${exampleScope}/elections/scheduler` },
  { name: 'services', path: '/prod/-/services' },
  { name: 'environments', path: '/-/environments' },
  { name: 'webhooks', path: '/-/webhooks', answers: withRetryingWebhook },
  {
    name: 'webhook-remove',
    path: '/-/webhooks',
    answers: withRetryingWebhook,
    prepare: (page) => clickIfShown(page, '.user-actions .button + .button'),
  },
  { name: 'audit', path: '/prod/-/audit' },
  { name: 'search', path: '/prod', prepare: search },
  { name: 'keys', path: '/prod', prepare: (page) => page.keyboard.press('?') },
  { name: 'login', path: '/', answers: loggedOut, isAlone: true },
  { name: 'login-no-users', path: '/', answers: withoutUsers, isAlone: true },
  { name: 'login-sso', path: '/', answers: withProvider, isAlone: true },
  { name: 'sign-in-failed', path: '/-/sign-in', answers: withProvider, isAlone: true },
  { name: 'no-roles', path: '/', answers: withoutRoles, isAlone: true },
  {
    name: 'account',
    path: '/prod',
    answers: asAppAdmin,
    prepare: (page) => clickIfShown(page, 'header .who'),
  },
  { name: 'cli-login', path: '/-/cli', answers: withoutRoles, isAlone: true },
  { name: 'cli-confirm', path: '/-/cli', answers: withoutRoles, prepare: typeCliCode, isAlone: true },
  { name: 'users', path: '/-/users', answers: withPeople },
  { name: 'sign-in', path: '/-/sso', answers: withPeople },
  {
    name: 'sign-in-provider',
    path: '/-/sso',
    answers: withPeople,
    prepare: (page) => clickIfShown(page, '.head .button'),
  },
  {
    name: 'sign-in-rule',
    path: '/-/sso',
    answers: withPeople,
    prepare: (page) => clickIfShown(page, 'section + section .button'),
  },
  { name: 'app-admin', path: '/prod/shop/-/access', answers: asAppAdmin },
  {
    name: 'app-admin-token',
    path: '/prod/shop/-/access',
    answers: asAppAdmin,
    prepare: (page) => clickIfShown(page, '.head .button'),
  },
  {
    name: 'app-admin-grant',
    path: '/prod/shop/-/access',
    answers: asAppAdmin,
    prepare: (page) => clickIfShown(page, '.app-roles .button'),
  },
  { name: 'history-pipeline', path: '/prod/shop/billing?view=history', answers: byPipeline },
  { name: 'table-pipeline', path: billing, answers: byPipeline },
  { name: 'timeline-pipeline', path: '/prod/shop', answers: byPipeline },
  { name: 'start', path: '/', answers: withoutApps, isAlone: true },
  { name: 'first-instance', path: '/', answers: withoutApps, prepare: releaseFirstValue, isAlone: true },
  { name: 'cluster', path: '/-/cluster', answers: healthyCluster },
  { name: 'cluster-degraded', path: '/-/cluster', answers: degradedCluster },
  { name: 'cluster-jobs', path: '/-/cluster', answers: degradedCluster, prepare: scrollToJobs },
  { name: 'cluster-single', path: '/-/cluster' },
  { name: 'access', path: '/-/access' },
  { name: 'access-programs', path: '/-/access', answers: withAdministrator },
  { name: 'access-token', path: '/-/access?token=shop@prod', answers: withAdministrator },
  { name: 'access-secured', path: '/-/access', answers: withLogins },
  {
    name: 'access-revoke',
    path: '/prod/shop/-/access',
    answers: withLogins,
    prepare: (page) => clickIfShown(page, '.app-token .button'),
  },
  { name: 'access-program', path: '/-/access?open=shop@prod', answers: withLogins },
  { name: 'first-administrator', path: '/-/first-administrator#secret', isAlone: true },
];

/** The view with errors has no such button. */
async function clickIfShown(page: Page, selector: string): Promise<void> {
  if ((await page.locator(selector).count()) > 0) await page.locator(selector).first().click();
}

function openRollout(page: Page): Promise<void> {
  return clickIfShown(page, '.timeline a[href*="/rollouts/"]');
}

async function scrollToJobs(page: Page): Promise<void> {
  await page.evaluate("document.querySelector('.jobs')?.scrollIntoView(); scrollBy(0, -96)");
}

async function showFrozenRollout(page: Page): Promise<void> {
  await serveRollout(page, () => abortedRollout(blockedDraft));
  await page.reload();
}

async function loseRollback(page: Page): Promise<void> {
  const json = {
    code: 'unknown-outcome',
    message: "the store's response was lost; check whether your change was applied",
  };
  await page.route(/\/rollbacks?$/, (route) => route.fulfill({ status: 502, json }));
  await clickIfShown(page, '.title .button');
  await clickIfShown(page, 'dialog .primary');
}

async function search(page: Page): Promise<void> {
  await page.keyboard.press('Control+K');
  await page.getByRole('combobox', { expanded: true }).pressSequentially('bill');
}

/** Accepts the writes without sending them, so that the example store stays the same for the other pages. */
async function releaseFirstValue(page: Page): Promise<void> {
  await page.route('**/api/v1/**', (route) =>
    route.request().method() === 'GET' ? route.fallback() : route.fulfill({ json: {} }),
  );
  // The view with errors shows no form.
  if ((await page.locator('form').count()) === 0) return;
  await page.locator('input').nth(2).fill('prod');
  await page.locator('[type=submit]').click();
  await page.locator('pre code').first().waitFor();
}
