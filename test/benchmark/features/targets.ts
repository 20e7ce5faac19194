import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { MemberProcess } from '../../members/member-process.js';
import { cpuMs } from '../cpu-time.js';
import { h1load } from '../h2load.js';
import { deliveryUrl, saveRound } from './api-features.js';
import { Cli, prepareImport, promoteRound } from './cli-features.js';
import { cellKeystroke, cellSave, filterKeystroke } from './console-features.js';
import { openDistantLink, roundTripMs } from './distant-link.js';
import { type Probe, type Round, type Setting, type Target } from './feature.js';
import { applying, configServiceGet, preloading } from './sdk-features.js';
import { createApps, numbered, releaseInAll, usual } from './site-content.js';
import { env, envs, serverCpuMs, type Site } from './site.js';

const largeKeys = 5_000;
/** Just below the limit of a document, which leaves room for what makes each round's text new. */
const largestBytes = 510 * 1_024;
const delivery = { connections: 32, requests: 3_000, warmUpRequests: 6_000 };

async function sharedRelease(site: Site, keys: number, dependents: number): Promise<Round> {
  const base = await site.createSubject(site.generate(keys));
  const apps = numbered(`${base.id.app}-dependent`, site.count(dependents));
  await createApps(site, apps);
  await releaseInAll(site, env, apps, 'own: true\n', [`${base.id.app}/main`]);
  return async () => {
    await site.edit(base);
    return site.cpuOf(async () => {
      const { effective = [] } = await site.release([base.id]);
      assert.equal(effective.filter(({ changes }) => changes.length === 1).length, apps.length + 1);
    });
  };
}

async function sharedReleasesAlone({ site }: Setting): Promise<Round> {
  const manyKeys = await sharedRelease(site, 10_000, 1);
  const manyApps = await sharedRelease(site, 10, 100);
  return async () => (await manyKeys()) + (await manyApps());
}

async function promoting({ site }: Setting): Promise<Round> {
  const subject = await site.createSubject(site.generate(largeKeys));
  const staged = { ...subject.id, env: envs[1] };
  // Two environments rarely have the same text.
  await site.save(staged, `${subject.content}staged: true\n`);
  await site.release([staged]);
  return promoteRound(site, subject);
}

/** The invalid text has a backslash before the first letter of each value, which is no escape sequence. */
function savingLargest(isValid: boolean): Probe {
  return async ({ site }) => {
    const subject = await site.createSubject(site.generate(1));
    const lines = site
      .generate(25_000, { shape: 'flat' })
      .content.replace(/: (.*)/g, `: "${isValid ? 'qq' : '\\q'}$1"`);
    const content = lines.slice(0, lines.lastIndexOf('\n', site.count(largestBytes)));
    return saveRound(site, subject, content, isValid);
  };
}

/** The CPU time per request in microseconds, under a load that keeps the server busy. */
async function loadRound(site: Site, cpu: () => number, url: string, bodyFile?: string): Promise<Round> {
  const run = async (usualRequests: number): Promise<number> => {
    const requests = Math.max(site.count(usualRequests), delivery.connections);
    const before = cpu();
    assert.equal((await h1load(url, delivery.connections, requests, bodyFile)).failed, 0);
    return (1_000 * (cpu() - before)) / requests;
  };
  await run(delivery.warmUpRequests);
  return () => run(delivery.requests);
}

async function delivering({ site }: Setting, keys: number): Promise<Round> {
  const subject = await site.createSubject(site.generate(keys));
  return loadRound(site, () => serverCpuMs(site.member), deliveryUrl(site, subject));
}

async function etcdRange({ site, resources }: Setting, keys: number): Promise<Round> {
  const etcd = resources.adopt(await MemberProcess.create('etcd'), (member) => member.remove());
  await etcd.start();
  const key = btoa('config');
  const value = btoa(JSON.stringify(site.generate(keys).tree));
  assert.ok(
    (await fetch(`${etcd.url}/v3/kv/put`, { method: 'POST', body: JSON.stringify({ key, value }) })).ok,
  );
  const bodyFile = join(etcd.directory, 'range.json');
  writeFileSync(bodyFile, JSON.stringify({ key }));
  return loadRound(site, () => cpuMs(etcd.pid), `${etcd.url}/v3/kv/range`, bodyFile);
}

function deliveryOf(keys: number): Target {
  return {
    name: `Target: a request to the HTTP delivery route, ${keys} keys`,
    unit: 'µs',
    probe: (setting) => delivering(setting, keys),
    baseline: { name: "etcd's JSON range", probe: (setting) => etcdRange(setting, keys) },
    overBaseline: 1,
  };
}

/** The CPU time of a new member and its center, until they have served the page and the first data that it needs. */
function firstPage({ site }: Setting): Round {
  return async () => {
    const member = await MemberProcess.create('conclave');
    member.program = site.options.build.program;
    try {
      await member.start();
      for (const path of ['/console/', '/api/v1/session', '/api/v1/envs']) {
        const response = await fetch(member.url + path);
        assert.equal(response.status, 200, await response.text());
      }
      return serverCpuMs(member);
    } finally {
      await member.remove();
    }
  };
}

function overDistantLink(prepare: (cli: Cli, site: Site) => Promise<() => string> | (() => string)): Probe {
  return async (setting) => {
    const cli = new Cli(setting.site, await openDistantLink(setting));
    const nextLine = await prepare(cli, setting.site);
    return async () => {
      const line = nextLine();
      const began = performance.now();
      await cli.run(line);
      return performance.now() - began;
    };
  };
}

/** Each row builds its own documents at a site of the usual size. */
export const targets: readonly Target[] = [
  {
    name: `Target: export 30 apps, ${roundTripMs} ms away`,
    unit: 'ms of wall time',
    probe: overDistantLink((_, site) => () => `config export export-${site.next()}`),
  },
  {
    name: `Target: import 30 apps, ${roundTripMs} ms away`,
    unit: 'ms of wall time',
    probe: overDistantLink(prepareImport),
  },
  {
    name: 'Target: a keystroke in the filter, 500 keys',
    probe: filterKeystroke,
    baseline: { name: 'in a cell', probe: cellKeystroke },
    overBaseline: 3,
  },
  {
    name: 'Target: save one cell among 5,000 keys',
    unit: 'kB',
    probe: async (setting) =>
      cellSave(setting, await setting.site.createSubject(setting.site.generate(largeKeys))),
    overRelease: 0.1,
  },
  { name: 'Target: promote one key among 5,000', probe: promoting, overRelease: 0.5 },
  { name: 'Target: an instance applies one key among 5,000', probe: applying(largeKeys), overRelease: 0.5 },
  {
    name: 'Target: save 512 KiB of YAML with an error on every line',
    probe: savingLargest(false),
    baseline: { name: 'valid text', probe: savingLargest(true) },
    overBaseline: 1,
  },
  deliveryOf(usual.keys),
  deliveryOf(20),
  { name: 'Target: ConfigService.get of a scalar', ...configServiceGet, overBaseline: 2 },
  { name: "Target: from a member's start to its first console page", probe: firstPage, overRelease: 0.5 },
  {
    name: "Target: the preload's start",
    probe: preloading('@conclave/client/register'),
    baseline: { name: 'dotenv', probe: preloading('dotenv/config') },
    overRelease: 0.8,
  },
  {
    name: 'Target: release one key of a base with 10,000 keys and 100 dependents',
    probe: ({ site }) => sharedRelease(site, 10_000, 100),
    baseline: { name: 'the sum of both alone', probe: sharedReleasesAlone },
    overBaseline: 2.5,
  },
];
