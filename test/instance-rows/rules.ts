import { type Observation } from './record.js';
import { type Opening, type Scenario } from './scenario.js';

/** The rules that a recording breaks. They hold for every seed, whereas `recorded-rows.txt` covers only the first ones. */
export function violationsIn(
  { launcher }: Scenario,
  observations: readonly Observation[],
): readonly string[] {
  const violations: string[] = [];
  let hasDied = false;
  for (const { actions, open, lines } of observations) {
    hasDied ||= actions.some(({ type }) => type === 'kill' || type === 'crash');
    const rows = lines.filter((line) => line.startsWith('row '));
    if (!hasDied && lines.some((line) => /^end .* (missing|crashed)$/.test(line)))
      violations.push('a row has vanished without a stop');
    // The row of a killed process stays until its lease expires.
    const expected = instancesOf(launcher, open);
    if (hasDied ? rows.length < expected : rows.length !== expected)
      violations.push(`${rows.length} rows for ${expected} instances`);
  }
  return violations;
}

function instancesOf(launcher: Scenario['launcher'], open: readonly Opening[]): number {
  const reporting = open.filter(({ uses, differs }) => uses !== 'nothing' && differs !== 'report');
  const separate = launcher === 'wrapper' ? reporting.filter((each) => !joinsWrapper(each)) : reporting;
  const count = new Set(separate.map(({ differs }) => differs)).size;
  if (launcher === 'wrapper') return count + 1;
  return launcher === 'preload' ? Math.max(count, 1) : count;
}

function joinsWrapper({ kind, differs }: Opening): boolean {
  return differs === 'none' || (kind === 'module' && differs !== 'instanceId');
}
