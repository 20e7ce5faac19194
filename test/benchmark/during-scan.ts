import { KeyLoad } from './key-load.js';
import { comparedRow, type RatioRow } from './ratio-row.js';
import { compareRequests, type Effort } from './requests.js';
import { compare } from './rounds.js';
import { type Target, withTargets } from './target.js';

const floor = 0.9;
const keysMax = 100_000;

/** Compares a member that scans its data without a break with the member of another build. */
export function compareDuringScan(program: string, effort: Effort, wantedKeys: number): Promise<RatioRow[]> {
  const keys = Math.min(wantedKeys, keysMax);
  const putRandomKeys = async (target: Target): Promise<number> =>
    (await withLoad(target, (load) => load.run('put', keys, effort.seconds, 200))).perSecond;
  return withTargets(
    async (targets) => {
      for (const target of Object.values(targets))
        await withLoad(target, (load) => load.fill(0, keys, () => undefined));
      const rates = [
        await compare(
          { name: 'put, random keys', unit: 'requests/s' },
          targets,
          effort.rounds,
          putRandomKeys,
        ),
        ...(await compareRequests(targets, effort, ', 100 connections')),
      ];
      if ((await targets.conclave.metric('conclave_server_data_damage_total')) !== 0)
        throw new Error('the scan reported damage');
      return rates.map((rate) => ({
        ...comparedRow({ ...rate, name: `during a scan: ${rate.name}` }, 'other build'),
        atLeast: floor,
      }));
    },
    program,
    ['--data-scan-interval=1ms'],
  );
}

function withLoad<T>(target: Target, use: (load: KeyLoad) => Promise<T>): Promise<T> {
  const load = new KeyLoad(target, 4);
  return use(load).finally(() => load.close());
}
