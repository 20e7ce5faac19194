import type * as currentSdk from '@conclave/client';
import { builtCheckout } from './built-checkout.js';
import { compareDuringScan } from './during-scan.js';
import { measureMillionKeys } from './million-keys.js';
import { comparedRow, ratioRowTable } from './ratio-row.js';
import { millionKeyTable } from './report.js';
import { compareRequests, type Effort } from './requests.js';
import { compare, type Comparison } from './rounds.js';
import { type KvLibrary, openConclave } from './sdk/kv-library.js';
import { lockLoad, requestLoad } from './sdk/loads.js';
import { callsPerWarmUpSecond, sdkLoads } from './sdk/sdk.js';
import { type Target, type TargetName, withTargets } from './target.js';
import { compareWatch } from './watch.js';

const floor = 0.95;
const peer = 'other build';

/** Compares this build with the built checkout in `folder`, whose member takes the place of etcd. */
export async function compareBuilds(
  folder: string,
  effort: Effort,
  keys: number,
  shape: string,
): Promise<void> {
  const { program, sdkUrl } = builtCheckout(folder);
  const otherSdk = (await import(sdkUrl)) as typeof currentSdk;
  const short = { ...effort, warmUpSeconds: Math.min(effort.warmUpSeconds, effort.seconds / 2) };
  if (shape === 'scan')
    return void process.stdout.write(`${ratioRowTable(await compareDuringScan(program, short, keys))}\n\n`);
  const rates = await withTargets(
    async (targets) => [
      ...(await compareRequests(targets, short, shape)),
      ...('watch'.includes(shape) ? [await compareWatch(targets, effort)] : []),
      ...(await compareSdks(targets, otherSdk, effort, shape)),
    ],
    program,
  );
  const rows = rates.map((rate) => ({ ...comparedRow(rate, peer), atLeast: floor }));
  if (rows.length > 0) process.stdout.write(`${ratioRowTable(rows)}\n\n`);
  if (!'keys'.includes(shape)) return;
  const filled = await measureMillionKeys(keys, effort.rounds, program);
  process.stdout.write(`${millionKeyTable(filled, peer)}\n\n`);
}

/** Each SDK uses the member of its own build, and stays warm between rounds. */
async function compareSdks(
  targets: Readonly<Record<TargetName, Target>>,
  otherSdk: typeof currentSdk,
  { rounds, seconds, warmUpSeconds }: Effort,
  shape: string,
): Promise<Comparison[]> {
  const libraries = {
    conclave: openConclave(targets.conclave.address),
    etcd: openConclave(targets.etcd.address, otherSdk.createClient),
  };
  const results: Comparison[] = [];
  try {
    for (const { name, kind, inFlight } of sdkLoads.filter((load) => `SDK: ${load.name}`.includes(shape))) {
      const cold = new Set(Object.values(libraries));
      const measure = async (library: KvLibrary): Promise<number> => {
        const warmUpCalls = cold.delete(library) ? callsPerWarmUpSecond * warmUpSeconds : 0;
        const load = { inFlight, seconds, warmUpCalls };
        return (await (kind === 'lock' ? lockLoad(library, load) : requestLoad(library, kind, load)))[
          'perSecond'
        ];
      };
      results.push(await compare({ name: `SDK: ${name}`, unit: '1/s' }, libraries, rounds, measure));
    }
  } finally {
    await Promise.all(Object.values(libraries).map((library) => library.close()));
  }
  return results;
}
