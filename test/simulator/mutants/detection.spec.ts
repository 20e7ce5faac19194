import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { plantedBugs } from '../planted/planted-bugs.js';
import { parseScenario } from '../scenario.js';
import { search } from './mutant-table.js';
import { mutate, readMutant, readMutants, repository } from './mutants.js';
import { typeErrors } from './type-check.js';

/** How a mutant was found in the last search for all of them. */
interface Measured {
  readonly name: string;
  readonly cpuSeconds: number;
  readonly property: string;
}

/** Reads the rows of the table in the README beside this file. */
function readTable(): Measured[] {
  const text = readFileSync(join(repository, 'test/simulator/mutants/README.md'), 'utf8');
  const rows = text.matchAll(/^\| ([a-z-]+)(?: \(directed\))? \| \d+ \| ([\d.]+) \| ([A-Z]\d+) \|$/gm);
  return [...rows].map(([, name, cpuSeconds, property]) => ({
    name,
    cpuSeconds: Number(cpuSeconds),
    property,
  }));
}

const mutants = readMutants();
/** A search of a few seeds ends before optimized code pays off. */
const shortRun = ['--no-opt', '--max-semi-space-size=64'];

describe('mutants', () => {
  it.each(mutants)('$name still applies', (mutant) => {
    expect(mutant.story).not.toBe('');
    for (const [path, source] of mutate(mutant)) expect(source, path).not.toBe('');
  });

  it('have all been found, as the table says', () => {
    expect(readTable().map(({ name }) => name)).toEqual(mutants.map(({ name }) => name));
  });

  const cpuSecondsMax = process.env['CONCLAVE_FULL'] === '1' ? 7 : 3.5;
  // No cheaper mutant shows that the checks of E5, R14, S8 and W12 can fail.
  const always = [
    'expiry-of-a-former-leader',
    'sick-member-keeps-its-streams',
    'damaged-member-repairs-from-any-leader',
    'early-compaction-keeps-no-history',
  ];
  const quick = readTable().filter(
    ({ name, cpuSeconds }) => cpuSeconds <= cpuSecondsMax || always.includes(name),
  );
  it.each(quick)('$name is found', ({ name, property }) => {
    const mutant = mutants.find((each) => each.name === name)!;
    const { found, output } = search(mutant, '1..40', 30, shortRun);
    expect(found, output).toBeDefined();
    if (always.includes(name)) expect(found?.property, output).toBe(property);
  });
});

describe('an invalid mutant', () => {
  const invalid = (name: string) => readMutant(join(import.meta.dirname, 'invalid', `${name}.patch`));

  it('fails the type check, which blames no other mutant', () => {
    expect(typeErrors([mutants[0], invalid('throws-in-a-timer')])).toEqual([
      expect.stringMatching(/^throws-in-a-timer: .*lease-expiry\.ts.*'missing' does not exist/),
    ]);
  });

  it.each(['throws-in-a-timer', 'throws-in-a-request'])('%s does not count as found', (name) => {
    const { found, output } = search(invalid(name), '1', 30, shortRun);
    expect(output).toMatch(/^not found: the mutant has a programming error.*missing is not/m);
    expect(found).toBeUndefined();
  });
});

describe('scenarios of incidents', () => {
  const folder = join(repository, 'test/simulator/scenarios');
  const incidents = readdirSync(folder).filter((name) => name.startsWith('inc-'));

  it.each(incidents)('%s names the mistake that it catches', (file) => {
    const { catches } = parseScenario(readFileSync(join(folder, file), 'utf8'));
    const known = [
      ...mutants.map(({ name: mutant }) => ({ mutant })),
      ...plantedBugs.map(({ name: planted }) => ({ planted })),
    ];
    expect(known).toContainEqual(catches);
  });
});
