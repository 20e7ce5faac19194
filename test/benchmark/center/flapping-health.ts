import { setTimeout as delay } from 'node:timers/promises';
import { type CenterClient } from '@conclave/center-api';
import { type ConclaveClient } from '@conclave/client';
import { type Limit } from '../cluster/limit.js';
import { type InheritingFleet } from './inheriting-fleet.js';
import { env } from './large-center.js';

/** The SDK's shortest interval between health checks. */
const intervalMs = 2_000;
const flappingApps = 100;
/** Four changes of health, and then one row for the flapping. */
const rowsMax = 5;
/** An app's write budget: a burst, and then one write per interval. */
const budget = { burst: 10, intervalMs: 30_000 } as const;

/** What the center writes while every instance of some apps changes its health in each round. */
export async function measureFlapping(
  center: CenterClient,
  client: ConclaveClient,
  fleet: InheritingFleet,
  rounds: number,
): Promise<Limit[]> {
  const apps = fleet.apps.slice(0, flappingApps);
  const revision = async (): Promise<number> => Number((await client.kv.range('revision')).revision);
  const [since, before] = [Date.now(), await revision()];
  for (let round = 0; round < rounds; round += 1) {
    const health =
      round % 2 === 0
        ? ({ state: 'failing', reason: `timeout ${round}` } as const)
        : ({ state: 'healthy' } as const);
    await Promise.all([delay(intervalMs), ...apps.map((app) => fleet.report(app, health))]);
  }
  // Every revision that is not a report is the center's, whatever keys it writes.
  const writes = (await revision()) - before - rounds * apps.length;
  const elapsedMs = Date.now() - since;
  const rows: number[] = [];
  for (const app of apps)
    rows.push((await center.incidents.timeline({ env, app }, { since, limit: 100 })).rows.length);
  if (rows.includes(0)) throw new Error('a timeline has no row for the flapping, so the counts mean nothing');
  const changes = rounds * fleet.size.instancesPerApp;
  const note = `${apps.length} apps, each with ${changes} changes of health in ${(elapsedMs / 1_000).toFixed(0)} s`;
  const writesMax = budget.burst + Math.ceil(elapsedMs / budget.intervalMs);
  return [
    {
      name: 'flapping, mean writes per app',
      unit: 'writes',
      value: writes / apps.length,
      atMost: writesMax,
      note,
    },
    {
      name: 'flapping, most timeline rows of an app',
      unit: 'rows',
      value: Math.max(...rows),
      atMost: rowsMax,
      note,
    },
  ];
}
