import { readFileSync } from 'node:fs';
import { type IncomingMessage } from 'node:http';
import { request } from 'node:https';
import { text } from 'node:stream/consumers';
import { CenterClient } from '@conclave/center-api';
import { release020, releasedSdk } from '../../members/released-program.js';
import { type FleetTask, fleetNamespace } from './fleet.js';
import { type Fleet, prepareReleases, startFleet, warmUps } from './release-times.js';
import { type MixTarget } from '../mix/mix-target.js';
import { thousands } from '../report.js';
import { alternate } from '../rounds.js';
import { password } from '../secured-user.js';
import { type Figures } from '../sdk/task.js';
import { type RatioRow, type Series } from '../ratio-row.js';
import { type Stage } from './stage.js';

/** Seven rounds have more than 100 releases, so that one slow release does not determine the p99. */
const releasesPerFullRound = 15;
const unit = ' ms';

/** The figures of a fleet's instances, and the time until the center responded to each measured release. */
interface FleetResult {
  readonly delays: Figures;
  readonly responseMs: readonly number[];
}

/** Compares this build with the previous release. */
export async function releaseDelays(stage: Stage, rounds: number, instances: number): Promise<RatioRow[]> {
  const [ours, earlier] = await releaseInTurns(stage, rounds, instances);
  return [
    ...delayRows(instances, rounds, ours.delays, earlier.delays),
    {
      name: `Response time of saving and releasing, over ${release020}`,
      unit,
      dividend: { name: 'Conclave', figures: ours.responseMs },
      divisor: { name: release020, figures: earlier.responseMs },
    },
  ];
}

/** Releases in turns to a fleet with this build's SDK and to one with the previous release's server and SDK. */
async function releaseInTurns(stage: Stage, rounds: number, instances: number): Promise<FleetResult[]> {
  const releasesPerRound = instances < 1_000 ? 2 : releasesPerFullRound;
  const task = { warmUps, releases: warmUps + rounds * releasesPerRound, releasesPerRound };
  const fleets = {
    Conclave: await start(stage, await stage.temporary(3), instances, task),
    [release020]: await start(stage, await stage.temporary(3, release020), instances, {
      ...task,
      sdk: releasedSdk(release020),
    }),
  };
  const names = ['Conclave', release020] as const;
  const times = await alternate('release (ms until saved and released)', names, task.releases, (name) =>
    fleets[name].release(),
  );
  const results = await Promise.all(
    names.map(async (name) => ({
      delays: await fleets[name].figures(),
      responseMs: times[name].slice(warmUps),
    })),
  );
  await stage.endRow();
  return results;
}

function byRound(name: string, rounds: number, figures: Figures, figure: string): Series {
  return { name, figures: Array.from({ length: rounds }, (_, round) => figures[`${figure}${round}`]) };
}

function delayRows(instances: number, rounds: number, ours: Figures, earlier: Figures): RatioRow[] {
  const tail = (figures: Figures): Omit<RatioRow, 'name'> => ({
    unit,
    dividend: { name: 'p99', figures: [figures['p99Ms']] },
    divisor: { name: 'median', figures: [figures['medianMs']] },
  });
  const name = `Release to callback in ${thousands(instances)} instances, p99 over median`;
  return [
    { name, ...tail(ours), atMost: 2.5 },
    {
      name: 'The same within each round',
      unit,
      dividend: byRound('p99', rounds, ours, 'p99Ms'),
      divisor: byRound('median', rounds, ours, 'medianMs'),
    },
    { name: `The same for all releases of ${release020}`, ...tail(earlier) },
    {
      name: `The median, over ${release020}`,
      unit,
      dividend: byRound('Conclave', rounds, ours, 'medianMs'),
      divisor: byRound(release020, rounds, earlier, 'medianMs'),
      atMost: 1.05,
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
