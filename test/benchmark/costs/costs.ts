import { ratioRowTable } from '../ratio-row.js';
import { limitTable } from '../report.js';
import { type Effort } from '../requests.js';
import { measureCenterCosts } from './center-costs.js';
import { measureClientCosts } from './client-costs.js';
import { measureHandOffs } from './hand-off-costs.js';
import { measureProcessCosts } from './process-costs.js';

/** An idle process varies little, so further rounds would only add time. */
const processRoundsMax = 7;

/** Prints each table as soon as it is measured. `shape` selects one of them by name. */
export async function printCosts(effort: Effort, isQuick: boolean, shape: string): Promise<void> {
  const tables: Readonly<Record<string, () => Promise<string>>> = {
    'hand-off': async () => ratioRowTable(await measureHandOffs(effort, isQuick)),
    center: async () => limitTable(await measureCenterCosts(isQuick), 'the config center'),
    clients: async () => limitTable(await measureClientCosts(isQuick), 'SDK clients'),
    processes: async () =>
      ratioRowTable(await measureProcessCosts(Math.min(effort.rounds, processRoundsMax))),
  };
  const selected = Object.entries(tables).filter(([name]) => name.includes(shape));
  if (selected.length === 0)
    process.stdout.write(`costs: --shape takes ${Object.keys(tables).join(', ')}\n\n`);
  for (const [, measure] of selected) process.stdout.write(`${await measure()}\n\n`);
}
