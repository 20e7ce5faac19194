import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { CenterClient } from '@conclave/center-api';
import { type ConclaveClient, createClient, op } from '@conclave/client';
import { currentKey, decodeCurrent, encodeInstance, instanceKey } from '@conclave/config-model';
import { type Browser } from 'playwright-core';
import { openBrowser, openPage } from '../../e2e/center/browser.js';
import { MemberProcess } from '../../members/member-process.js';
import { centerPid, cpuMs } from '../cpu-time.js';
import { type Limit } from '../cluster/limit.js';
import { thousands } from '../report.js';
import { alternate, median } from '../rounds.js';

const env = 'prod';
const main = { env, app: 'shop', namespace: 'main' };
const base = { env, app: 'platform', namespace: 'common' };
const author = { kind: 'program', name: 'benchmark' } as const;
const replacedPods = 12;
/** Longer than the console's longest pause between reloads, so the last reload counts. */
const settleMs = 4_500;

/**
 * What open console tabs and other teams' tokens cost the config center of one member. Linux only.
 *
 * - Pods are reports of one app, written directly to the store. Twelve are replaced, one per second: the new report
 *   appears, and half a second later the old one announces its stop and is deleted. A measurement ends 4.5 s later.
 * - Downloads are the bodies of all API responses that Chromium receives in that time, after the page has loaded.
 * - CPU time is that of all threads of the center's process. The download measurements warm it up. One round varies
 *   too much to compare with its limit, so the ratio is the median of five.
 * - Store reads are the center's read system calls during a release and the save of its draft. Responses that
 *   arrive together count once.
 *
 * @param isQuick uses a tenth of the pods and tokens and one round, and replaces pods four times as fast.
 */
export async function measureCenterCosts(isQuick: boolean): Promise<Limit[]> {
  const member = await MemberProcess.create('conclave', { flags: ['--bcrypt-cost=4'] });
  const client = createClient({ endpoints: [member.address] });
  try {
    await member.startWithCenter();
    const center = new CenterClient({ url: member.url, author });
    await createNamespaces(center);
    const tabs = await tabCosts(member, new Pods(client, isQuick ? 250 : 1_000), isQuick);
    await client.kv.delete('/conclave/instances/', { prefix: true });
    return [...tabs, ...(await releaseReads(member, center, isQuick ? 30 : 300))];
  } finally {
    await client.close();
    await member.remove();
  }
}

async function createNamespaces(center: CenterClient): Promise<void> {
  await center.createEnv({ name: env });
  for (const id of [base, main]) {
    await center.createApp({ name: id.app });
    await center.createNamespace(id.app, { name: id.namespace, isPublic: id === base });
    await center.editDraft(id, { set: { size: 0 } });
    await center.release({ env, documents: [{ app: id.app, namespace: id.namespace }] });
  }
}

/** The reports of a deployment, whose oldest pods are replaced first. */
class Pods {
  private oldest = 0;
  private next = 0;

  constructor(
    private readonly client: ConclaveClient,
    private readonly intervalMs: number,
  ) {}

  async growTo(size: number): Promise<void> {
    const report = await this.report();
    while (this.next - this.oldest < size) {
      const length = Math.min(100, size - this.next + this.oldest);
      const puts = Array.from({ length }, () => op.put(keyOf(this.next++), report));
      await this.client.kv
        .txn()
        .do(...puts)
        .commit();
    }
  }

  async replace(): Promise<void> {
    const { intervalMs } = this;
    const [running, stopping] = [await this.report(), await this.report({ stopping: true })];
    for (let count = 0; count < replacedPods; count += 1) {
      await this.client.kv.put(keyOf(this.next++), running);
      await sleep(intervalMs / 2);
      await this.client.kv.put(keyOf(this.oldest), stopping);
      await this.client.kv.delete(keyOf(this.oldest++));
      await sleep(intervalMs / 2);
    }
  }

  private async report(phase: { readonly stopping?: true } = {}): Promise<string> {
    const { release, sha256 } = decodeCurrent((await this.client.kv.get(currentKey(main)))!.text);
    return encodeInstance({
      sdk: '0.6.0',
      labels: { zone: 'eu-west-1a', version: '2.4.1' },
      address: '10.20.30.40',
      startedAt: Date.now(),
      build: '3f9c2a71d0b4',
      namespaces: new Map([['shop/main', { state: 'applied', release, sha256 }]]),
      ...phase,
    });
  }
}

function keyOf(pod: number): string {
  return instanceKey({ env, app: main.app, instance: `shop-7d9f8c6b5d-${pod}` });
}

async function tabCosts(member: MemberProcess, pods: Pods, isQuick: boolean): Promise<Limit[]> {
  const [size, rounds] = isQuick ? [500, 1] : [5_000, 5];
  const browser = await openBrowser();
  try {
    const limits: Limit[] = [];
    const during = `while ${replacedPods} of`;
    for (const count of [size / 10, size]) {
      await pods.growTo(count);
      const { bytes, requests } = await withTab(browser, member, pods, instancesTab);
      const name = `downloads of an Instances tab, ${during} ${thousands(count)} pods are replaced`;
      limits.push({ name, unit: 'MB', value: bytes / 1e6, atMost: 1, note: `${requests} requests` });
    }
    const name = `center's CPU time with an Overview tab over no tab, ${during} ${thousands(size)} pods are replaced`;
    const { tab, alone } = await alternate(name, ['alone', 'tab'], rounds, async (side) =>
      side === 'tab'
        ? (await withTab(browser, member, pods, overviewTab)).usedMs
        : replacementCpuMs(member, pods),
    );
    const ratios = tab.map((usedMs, round) => usedMs / alone[round]);
    const note = `${median(tab).toFixed(0)} ms over ${median(alone).toFixed(0)} ms; rounds: ${ratios.map((ratio) => ratio.toFixed(2)).join(', ')}`;
    return [...limits, { name, unit: 'times', value: median(ratios), atMost: 2, note }];
  } finally {
    await browser.close();
  }
}

interface Tab {
  readonly path: string;
  /** Text that appears when the page has loaded. */
  readonly text: string;
}

const instancesTab: Tab = { path: `/${env}/${main.app}/-/instances`, text: 'shop-7d9f8c6b5d-' };
const overviewTab: Tab = { path: `/${env}`, text: 'Needs attention' };

async function withTab(
  browser: Browser,
  member: MemberProcess,
  pods: Pods,
  { path, text }: Tab,
): Promise<Record<'bytes' | 'requests' | 'usedMs', number>> {
  const page = await openPage(browser, 'Ann', []);
  await page.goto(`${member.url}/console${path}`);
  await page.getByText(text).first().waitFor({ timeout: 120_000 });
  await sleep(2_500);
  const sizes: Promise<number>[] = [];
  page.on('requestfinished', (request) => {
    if (request.url().includes('/api/v1/'))
      sizes.push(
        request.sizes().then(
          ({ responseBodySize }) => responseBodySize,
          () => 0,
        ),
      );
  });
  const usedMs = await replacementCpuMs(member, pods);
  const all = await Promise.all(sizes);
  await page.context().close();
  return { usedMs, requests: all.length, bytes: all.reduce((sum, each) => sum + each, 0) };
}

async function replacementCpuMs(member: MemberProcess, pods: Pods): Promise<number> {
  const pid = centerPid(member);
  const before = cpuMs(pid);
  await pods.replace();
  await sleep(settleMs);
  return cpuMs(pid) - before;
}

async function releaseReads(member: MemberProcess, center: CenterClient, tokens: number): Promise<Limit[]> {
  let size = 0;
  const release = async (): Promise<number> => {
    const before = storeReads(member);
    const content = `size: ${(size += 1)}\n`;
    await center.saveDraft(main, {
      content,
      extends: ['platform/common'],
      seen: '0',
    });
    await center.release({ env, documents: [{ app: main.app, namespace: main.namespace }] });
    return storeReads(member) - before;
  };
  await center.createAppToken({ env, app: main.app, rights: [] });
  await release();
  const teams = Array.from({ length: tokens / 10 }, async (_, team) => {
    const app = `team${team}`;
    await center.createApp({ name: app });
    for (let count = 0; count < 10; count += 1) await center.createAppToken({ env, app, rights: [] });
  });
  await Promise.all(teams);
  const first = await release();
  const value = median([await release(), await release(), await release()]);
  const note = `median of 3; ${first} for the first release after a user or role has changed`;
  return [
    {
      name: `store reads of a release with a base, among ${tokens} tokens`,
      unit: 'reads',
      value,
      atMost: 40,
      note,
    },
  ];
}

function storeReads(member: MemberProcess): number {
  return Number(/syscr: (\d+)/.exec(readFileSync(`/proc/${centerPid(member)}/io`, 'utf8'))?.[1]);
}
