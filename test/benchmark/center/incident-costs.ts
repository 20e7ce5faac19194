import { setTimeout as delay } from 'node:timers/promises';
import { CenterClient } from '@conclave/center-api';
import { createClient } from '@conclave/client';
import { MemberProcess } from '../../members/member-process.js';
import { type Limit } from '../cluster/limit.js';
import { measureFlapping } from './flapping-health.js';
import { base, busyApps, InheritingFleet } from './inheriting-fleet.js';
import { env } from './large-center.js';
import { centerPid, costOf, cpuMs, requestsOfPages, restartCenter } from './page-costs.js';

/** The center's CPU time for the app home and explain, and its writes while health flaps. Linux only. */
export async function measureIncidentCosts(isQuick: boolean): Promise<Limit[]> {
  const member = await MemberProcess.create('conclave');
  const client = createClient({ endpoints: [member.address] });
  try {
    await member.start();
    const center = new CenterClient({ url: member.url, author: { kind: 'program', name: 'benchmark' } });
    const size = { apps: isQuick ? 20 : 1_000, instancesPerApp: 5, releases: isQuick ? 10 : 100 };
    const fleet = new InheritingFleet(center, client, size);
    process.stderr.write('filling the center\n');
    await fleet.fill();
    await checkResponses(center);
    const requests = await requestsOf(member.url);
    await restartCenter(member, center);
    const pid = centerPid(member);
    await untilIdle(pid);
    const limits: Limit[] = [];
    for (const [name, urls] of requests) limits.push(await costOf(pid, name, urls));
    return [...limits, ...(await measureFlapping(center, client, fleet, isQuick ? 15 : 60))];
  } finally {
    await client.close();
    await member.remove();
  }
}

/** The first app's first load also pays for compilation and shared caches. The second app's does not. */
async function requestsOf(url: string): Promise<ReadonlyMap<string, readonly string[]>> {
  const homes = Object.fromEntries(
    [...busyApps, base.app].map((app) => [`App home of ${app}`, `/${env}/${app}`]),
  );
  const requests = new Map(await requestsOfPages(url, { ...homes, Overview: `/${env}` }));
  for (const name of Object.keys(homes))
    if (!requests.get(name)?.some((each) => each.includes('/timeline')))
      throw new Error(`${name} has requested no timeline`);
  for (const app of busyApps) {
    const explain = `${url}/api/v1/envs/${env}/apps/${app}/explain`;
    requests.set(`Explain an instance of ${app}`, [`${explain}/instance?instance=${app}-0`]);
    requests.set(`Explain a key of ${app}`, [`${explain}/key?path=base.key0`]);
  }
  return requests;
}

/** Empty responses would be fast too. */
async function checkResponses({ incidents }: CenterClient): Promise<void> {
  const app = { env, app: busyApps[0] };
  const { rows } = await incidents.timeline(app);
  if (!rows.some((row) => row.kind === 'release' && row.isInherited && row.changeCount > 0))
    throw new Error('the timeline has no inherited change');
  const { namespaces } = await incidents.explainInstance(app, `${app.app}-0`);
  if (!namespaces[0]?.values.some(({ source, value }) => source?.kind === 'base' && value !== undefined))
    throw new Error('the explanation has no inherited value');
}

/** After a start, background jobs check every app, which must not count as a first load. */
async function untilIdle(pid: number): Promise<void> {
  for (let attempt = 0; attempt < 60; attempt += 1) {
    const before = cpuMs(pid);
    await delay(2_000);
    if (cpuMs(pid) - before < 40) return;
  }
  throw new Error('the center is still busy two minutes after its start');
}
