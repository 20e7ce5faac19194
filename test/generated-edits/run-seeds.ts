import { abortRollout, release, releasePart, resolve, rewrite, rollBack, set } from './draft-operations.js';
import { Draw } from './draw.js';
import { EditWorld } from './edit-world.js';
import { EditingSession } from './editing-session.js';
import { Violation } from './oracle.js';
import { importFile, promote } from './transfer-operations.js';

type Operation = (session: EditingSession) => Promise<void>;

/** Most faults need an earlier step, so operations are drawn in short sequences. */
const sequences: readonly (readonly Operation[])[] = [
  [rewrite, release],
  [set, rollBack, set, resolve],
  [rewrite, rollBack, resolve],
  [rewrite, rollBack, release],
  [rollBack, resolve],
  [rewrite, set, releasePart],
  [rewrite, abortRollout, resolve],
  [importFile],
  [promote],
];
const sequencesPerSeed = 2;
/** The store's history makes each request slower, and a new center costs as much as several seeds. */
const seedsPerWorld = 100;

export interface Failure {
  readonly seed: number;
  readonly kind: string;
  /** The violation, and the steps that led to it. */
  readonly report: string;
}

/** @param plant changes each new center, in order to show that the checks can fail. */
export async function runSeeds(
  first: number,
  count: number,
  plant?: (world: EditWorld) => void,
): Promise<readonly Failure[]> {
  const failures: Failure[] = [];
  for (let start = first; start < first + count; start += seedsPerWorld) {
    const world = await EditWorld.open();
    plant?.(world);
    try {
      for (let seed = start; seed < Math.min(start + seedsPerWorld, first + count); seed += 1)
        failures.push(...(await runSeed(world, seed)));
    } finally {
      await world.secrets.close();
    }
  }
  return failures;
}

async function runSeed(world: EditWorld, seed: number): Promise<readonly Failure[]> {
  const draw = new Draw(seed);
  const session = new EditingSession(world, await world.create(`seed-${seed}`), draw);
  const drawn = Array.from({ length: sequencesPerSeed }, () => draw.pick(...sequences));
  try {
    await session.observe();
    for (const operation of [rewrite, release, rewrite, release, ...drawn.flat()]) {
      await operation(session);
      session.intentions.check(session.state);
    }
    return [];
  } catch (error) {
    const kind = error instanceof Violation ? error.kind : 'crash';
    const problem = error instanceof Violation ? error.message : (error as Error).stack;
    return [{ seed, kind, report: [`seed ${seed}: ${problem}`, ...session.steps].join('\n') }];
  } finally {
    await world.remove(session.id);
  }
}
