import { type Operation } from './operations/operation.js';
import { run, type RunOptions, type Violation } from './run.js';

const runsMax = 250;

export interface Shrunk {
  readonly operations: readonly Operation[];
  readonly violation: Violation;
}

/**
 * Removes operations, and then their options, as long as the run still has a violation for which `stopsAt` is true.
 * Resolves to undefined if the full run has none.
 */
export async function shrink(
  options: RunOptions & Required<Pick<RunOptions, 'stopsAt'>>,
): Promise<Shrunk | undefined> {
  let best: Shrunk | undefined;
  let runs = 0;
  const accepts = async (operations: readonly Operation[]): Promise<boolean> => {
    if (runs++ >= runsMax) return false;
    const skipsEnd = best !== undefined && best.violation.step <= best.operations.length;
    const violation = (await run({ ...options, operations, skipsEnd })).violations.find(options.stopsAt);
    if (violation !== undefined) best = { operations: operations.slice(0, violation.step), violation };
    return violation !== undefined;
  };
  if (!(await accepts(options.operations))) return undefined;
  const current = (): readonly Operation[] => best!.operations;
  await removeGroups(current, accepts);
  await removeBeginning(current, accepts);
  await removeRanges(current, accepts);
  const withOptions = current();
  await removeOptions(current, accepts);
  // An option such as a second namespace can be the only reason for another operation.
  if (current() !== withOptions) await removeRanges(current, accepts);
  return best;
}

type Current = () => readonly Operation[];
type Accepts = (operations: readonly Operation[]) => Promise<boolean>;

/** Most violations involve one environment and one or two namespaces, so this removes the most in the fewest runs. */
async function removeGroups(current: Current, accepts: Accepts): Promise<void> {
  for (const field of ['env', 'name'] as const) {
    for (const value of new Set(current().map((each) => each[field]))) {
      const rest = current().filter(
        (each) =>
          each[field] !== value ||
          each.kind === 'wait' ||
          (field === 'name' && each.kind.startsWith('start')),
      );
      if (rest.length < current().length) await accepts(rest);
    }
  }
}

/** The cause is usually recent, apart from the instances that it needs. */
async function removeBeginning(current: Current, accepts: Accepts): Promise<void> {
  for (let kept = 4; kept < current().length; kept *= 2) {
    const from = current().length - kept;
    if (await accepts(current().filter(({ kind }, at) => at >= from || kind === 'start'))) return;
  }
}

async function removeRanges(current: Current, accepts: Accepts): Promise<void> {
  for (let size = Math.ceil(current().length / 2); size > 0;) {
    const before = current().length;
    for (let at = 0; at < current().length;) {
      if (!(await accepts(current().toSpliced(at, size)))) at += size;
    }
    if (size > 1) size = Math.ceil(Math.min(size, current().length) / 2);
    else if (current().length === before) return;
  }
}

async function removeOptions(current: Current, accepts: Accepts): Promise<void> {
  for (let at = 0; at < current().length; at += 1) {
    for (const [name, value] of Object.entries(current()[at].options)) {
      const operation = current().at(at);
      if (value === undefined || operation === undefined) continue;
      await accepts(
        current().with(at, { ...operation, options: { ...operation.options, [name]: undefined } }),
      );
    }
  }
}
