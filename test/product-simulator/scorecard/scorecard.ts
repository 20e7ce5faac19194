import { play } from './play.js';
import { scenarioOf } from './scenario.js';
import { describe, isMisjudged, type Played, tableOf } from './table.js';

const progressEvery = 100;

export interface ScorecardOptions {
  readonly first: number;
  readonly last: number;
  readonly trace: boolean;
  readonly print: (line: string) => void;
}

/** Plays a range of seeds. Prints each misjudged scenario, and then the table. */
export async function runScorecard({ first, last, trace, print }: ScorecardOptions): Promise<void> {
  const all: Played[] = [];
  for (let seed = first; seed <= last; seed++) {
    const scenario = scenarioOf(seed);
    if (trace) print(JSON.stringify(scenario));
    const result = await play(scenario, { print: trace ? print : undefined }).catch((cause: unknown) => {
      throw new Error(`seed ${seed} could not be played`, { cause });
    });
    all.push({ scenario, result });
    if (first === last || isMisjudged({ scenario, result })) print(describe({ scenario, result }));
    if (all.length % progressEvery === 0) print(`played ${all.length} of ${last - first + 1}`);
  }
  if (last > first) for (const line of ['', ...tableOf(all)]) print(line);
}
