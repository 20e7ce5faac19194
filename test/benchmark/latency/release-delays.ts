import { readFileSync } from 'node:fs';
import { type IncomingMessage } from 'node:http';
import { request } from 'node:https';
import { text } from 'node:stream/consumers';
import { CenterClient } from '@conclave/center-api';
import { type FleetTask, fleetNamespace } from './fleet.js';
import { type Fleet, prepareReleases, startFleet, warmUps } from './release-times.js';
import { type MixTarget } from '../mix/mix-target.js';
import { thousands } from '../report.js';
import { alternate } from '../rounds.js';
import { password } from '../secured-user.js';
import { type RatioRow } from '../ratio-row.js';
import { type Stage } from './stage.js';

/** Seven rounds have more than 100 releases, so that one slow release does not determine the p99. */
const releasesPerFullRound = 15;

/** The time from saving a value to the callback in each instance, over all releases. */
export async function releaseDelays(stage: Stage, rounds: number, instances: number): Promise<RatioRow[]> {
  const releases = warmUps + rounds * (instances < 1_000 ? 2 : releasesPerFullRound);
  const fleet = await start(stage, await stage.temporary(3), instances, { warmUps, releases });
  await alternate('release (ms until saved and released)', ['Conclave'], releases, () => fleet.release());
  const { p99Ms, medianMs } = await fleet.figures();
  return [
    {
      name: `Release to callback in ${thousands(instances)} instances, p99 over median`,
      unit: ' ms',
      dividend: { name: 'p99', figures: [p99Ms] },
      divisor: { name: 'median', figures: [medianMs] },
      atMost: 2.5,
    },
  ];
}

async function start(
  stage: Stage,
  target: MixTarget,
  instances: number,
  task: Omit<FleetTask, 'kind' | 'first' | 'size'>,
): Promise<Fleet> {
  const { asUser, tls } = stage.security;
  const center = new CenterClient({
    url: target.url,
    author: { kind: 'person', name: 'root' },
    ...(asUser ? { user: { name: 'root', password } } : {}),
    ...(tls ? { fetch: trustingFetch(target.caFile) } : {}),
  });
  await target.startCenters();
  const release = await prepareReleases(center);
  const { app, env } = fleetNamespace;
  const connection = {
    ...(tls ? { tls: { caFile: target.caFile } } : {}),
    ...(asUser ? { auth: credentialsOf((await center.createAppToken({ app, env, rights: [] })).token) } : {}),
  };
  const addresses = target.addresses;
  return startFleet(
    { center, release, addresses, instances, signal: stage.rowSignal() },
    { ...task, connection },
  );
}

export function credentialsOf(token: string): { username: string; password: string } {
  const colon = token.lastIndexOf(':');
  return { username: token.slice(0, colon), password: token.slice(colon + 1) };
}

/** Node's own `fetch` has no option for a CA. This covers what CenterClient sends: a URL and a string body. */
export function trustingFetch(caFile: string): typeof fetch {
  const ca = readFileSync(caFile);
  return async (url, { method, headers, body } = {}) => {
    const options = { ca, method, headers: Object.fromEntries(new Headers(headers)) };
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      request(url as string, options, resolve)
        .once('error', reject)
        .end(body);
    });
    return new Response((await text(response)) || null, {
      status: response.statusCode ?? 0,
      headers: response.headers as Record<string, string>,
    });
  };
}
