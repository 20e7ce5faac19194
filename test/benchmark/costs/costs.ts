import { ratioRowTable } from '../ratio-row.js';
import { type Effort } from '../requests.js';
import { measureHandOffs } from './hand-off-costs.js';

/** Prints each table as soon as it is measured. `shape` selects one of them by name. */
export async function printCosts(effort: Effort, isQuick: boolean, shape: string): Promise<void> {
  const tables: Readonly<Record<string, () => Promise<string>>> = {
    'hand-off': async () => ratioRowTable(await measureHandOffs(effort, isQuick)),
  };
  for (const [name, measure] of Object.entries(tables))
    if (name.includes(shape)) process.stdout.write(`${await measure()}\n\n`);
}
