import { readdirSync, readFileSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import { CenterClient } from '@conclave/center-api';
import { createClient } from '@conclave/client';
import { openBrowser, openPage } from '../../e2e/center/browser.js';
import { MemberProcess } from '../../members/member-process.js';
import { type Limit } from '../cluster/limit.js';
import { median } from '../rounds.js';
import { env, fillLargeCenter, large } from './large-center.js';

const namespace = `/${env}/${large.app}/${large.namespace}`;
const pages: Readonly<Record<string, string>> = {
  Overview: `/${env}`,
  Config: `/${env}/-/config`,
  Namespace: namespace,
  History: `${namespace}?view=history`,
  Release: `/${env}/${large.app}/-/release`,
  Instances: `/${env}/-/instances`,
  'Audit log': `/${env}/-/audit`,
  Locks: `/${env}/-/locks`,
};
const repeats = 7;

/** The CPU time that a member's center spends on the requests of each console page, and its memory. Linux only. */
export async function measurePageCosts(isQuick: boolean): Promise<Limit[]> {
  const member = await MemberProcess.create('conclave');
  const client = createClient({ endpoints: [member.address] });
  try {
    await member.start();
    const center = new CenterClient({ url: member.url, author: { kind: 'program', name: 'benchmark' } });
    process.stderr.write('filling the center\n');
    await fillLargeCenter(center, client, {
      apps: isQuick ? 20 : 1_000,
      instancesPerApp: 5,
      releases: isQuick ? 3 : 100,
    });
    const requests = await requestsOfPages(member.url, pages);
    const afterFilling = peakMegabytes(centerPid(member));
    await restartCenter(member, center);
    const pid = centerPid(member);
    const limits: Limit[] = [];
    for (const [page, urls] of requests) limits.push(await costOf(pid, page, urls));
    const [value, note] = [
      Math.max(afterFilling, peakMegabytes(pid)),
      `${peakMegabytes(pid).toFixed(0)} MB since the restart`,
    ];
    return [...limits, { name: 'peak resident memory', unit: 'MB', value, atMost: 300, note }];
  } finally {
    await client.close();
    await member.remove();
  }
}

/** A restart empties the center's caches. */
export async function restartCenter(member: MemberProcess, center: CenterClient): Promise<void> {
  await member.stop();
  await member.start();
  while ((await center.audit({ limit: 1 })).isIndexing) await delay(200);
}

/** A browser finds the requests, so that the benchmark follows changes to the pages. */
export async function requestsOfPages(
  url: string,
  paths: Readonly<Record<string, string>>,
): Promise<ReadonlyMap<string, readonly string[]>> {
  const browser = await openBrowser();
  try {
    const requests = new Map<string, readonly string[]>();
    for (const [name, path] of Object.entries(paths)) {
      const page = await openPage(browser, 'Ann', []);
      const urls = new Set<string>();
      page.on('request', (request) => {
        if (request.method() === 'GET' && request.url().includes('/api/v1/')) urls.add(request.url());
      });
      await page.goto(`${url}/console${path}`);
      await page.getByRole('link', { name: 'Overview' }).first().waitFor();
      // A page sends its requests in waves, each after the responses to the previous one.
      for (let known = -1; known < urls.size; await delay(2_000)) known = urls.size;
      await page.context().close();
      requests.set(name, [...urls]);
    }
    return requests;
  } finally {
    await browser.close();
  }
}

export async function costOf(pid: number, page: string, urls: readonly string[]): Promise<Limit> {
  const costs: number[] = [];
  for (let round = 0; round <= repeats; round += 1) {
    const before = cpuMs(pid);
    await Promise.all(urls.map(load));
    costs.push(cpuMs(pid) - before);
  }
  const [first = 0, ...later] = costs;
  const note = `${urls.length} requests; first load ${first.toFixed(0)} ms`;
  return { name: `${page}, CPU time`, unit: 'ms', value: median(later), atMost: 100, note };
}

async function load(url: string): Promise<void> {
  const response = await fetch(url);
  const text = await response.text();
  if (!response.ok) throw new Error(`${url} failed: ${text}`);
}

export function centerPid({ pid }: MemberProcess): number {
  return Number(readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').trim());
}

/** Of all threads, so garbage collection and compilation count. */
export function cpuMs(pid: number): number {
  const threadNs = (thread: string): number =>
    parseInt(readFileSync(`/proc/${pid}/task/${thread}/schedstat`, 'utf8'), 10);
  return readdirSync(`/proc/${pid}/task`).reduce((sum, thread) => sum + threadNs(thread), 0) / 1e6;
}

function peakMegabytes(pid: number): number {
  return (Number(/VmHWM:\s*(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1]) * 1_024) / 1e6;
}
