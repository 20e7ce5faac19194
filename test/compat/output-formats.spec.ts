import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseEnv } from 'node:util';
import {
  type ConfigTree,
  type ConfigValue,
  type OutputFormat,
  renderOutput,
  renderVariables,
  UnrepresentableError,
} from '@conclave/config-model';
import dotenv from 'dotenv';
import * as fc from 'fast-check';
import { afterAll, describe, expect, it } from 'vitest';
import { parse as parseYaml } from 'yaml';
import { runCommand } from '../e2e/server/command.js';

const seed = Number(process.env['OUTPUT_SEED'] ?? 1);
const numRuns = process.env['CONCLAVE_FULL'] === '1' ? 3_000 : 200;
const folder = mkdtempSync(join(tmpdir(), 'conclave-output-'));
const marker = join(folder, 'executed');
afterAll(() => rmSync(folder, { recursive: true }));

const pieces = [
  ...`'"\`$\\#=:!{}[],&*%@|>-?~;() \n\t\r\0\x01\x7f\x85\xa0\u2028\u2029\ufeff\uffffé配😀a1n`,
  ...['\ud83d', '  ', '\n\n', ' #', '\\n', '\\u0041', '${HOME}', '\nK_B=1', 'export ', '<<', '---'],
  ...['yes', 'No', 'null', '1:30', '0o7', '010', '1_000', '1e3', 'e3', '.inf', '2001-01-01'],
  ...[`$(touch ${marker})`, `\`touch ${marker}\``, `; touch ${marker}\n`],
];
const piece = fc.constantFrom(...pieces);
const text = fc.oneof(
  piece,
  fc.array(piece, { maxLength: 8 }).map((parts) => parts.join('')),
);
const number = fc.oneof(fc.integer(), fc.constantFrom(1e21, 1e-7, -2e-9, 1.5e300, 0.1));
const leaf = fc.oneof({ arbitrary: text, weight: 6 }, number, fc.boolean(), fc.array(text, { maxLength: 3 }));
async function treesWith(name: fc.Arbitrary<string>): Promise<ConfigTree[]> {
  const samples = await fc.sample(fc.array(fc.tuple(name, leaf), { maxLength: 8 }), { seed, numRuns });
  return samples.map((entries) => Object.fromEntries(entries));
}
const anyNames = await treesWith(text);
const plainNames = await treesWith(fc.constantFrom(...'ABCDEFGH'));

/** Parses many files. */
type Reader = (files: readonly string[]) => Promise<unknown[]> | unknown[];

const inPython =
  (module: string, call: string): Reader =>
  async (files) => {
    const script = `import sys, json, ${module}\nprint(json.dumps([${call}(f) for f in json.load(sys.stdin.buffer)]))`;
    // The files cross as UTF-8, as they do in a response.
    const input = JSON.stringify(files.map((file) => Buffer.from(file).toString()));
    const { stdout, stderr } = await runCommand('/usr/bin/python3', ['-c', script], { input });
    expect(stderr).toBe('');
    return JSON.parse(stdout.toString()) as unknown[];
  };

const sourcedBy =
  (shell: string): Reader =>
  async (files) => {
    const names = [...'ABCDEFGH'].map((letter) => `K_${letter}`);
    const print = `printf '%s\\0' ${names.map((name) => `"\${${name}+=}\${${name}-}"`).join(' ')}`;
    const script = files.map((file, at) => {
      writeFileSync(join(folder, `${at}.env`), file);
      return `unset ${names.join(' ')}; . '${folder}/${at}.env'; ${print}\n`;
    });
    const fields = (await runCommand(shell, [], { input: script.join('') })).stdout.toString().split('\0');
    return files.map(() =>
      Object.fromEntries(
        fields.splice(0, names.length).flatMap((field, at) => (field ? [[names[at], field.slice(1)]] : [])),
      ),
    );
  };

const each =
  (parse: (file: string) => unknown): Reader =>
  (files) =>
    files.map((file) => parse(Buffer.from(file).toString()));

const readers: readonly [OutputFormat, string, Reader][] = [
  ['json', 'Python', inPython('json', 'json.loads')],
  ['yaml', 'PyYAML', inPython('yaml', 'yaml.safe_load')],
  ['yaml', 'a YAML 1.2 parser', each((file) => parseYaml(file))],
  ['properties', 'javaproperties', inPython('javaproperties', 'javaproperties.loads')],
  ['dotenv', 'the dotenv package', each((file) => dotenv.parse(file))],
  ['dotenv', 'util.parseEnv', each(parseEnv)],
  ['dotenv', 'sh', sourcedBy('sh')],
  ['dotenv', 'bash', sourcedBy('bash')],
];

/** The documented rule, stated apart from the renderer. */
function fitsDotenv(value: ConfigValue): boolean {
  if (typeof value !== 'string') return true;
  return (
    !/[\0\r\p{Surrogate}\ufeff\uffff]|\\$/u.test(value) && !(value.includes("'") && /["$`\\]/.test(value))
  );
}

function readsBack(format: OutputFormat, tree: ConfigTree, parsed: unknown): boolean {
  const read = (parsed ?? {}) as Record<string, unknown>;
  const isFlat = format === 'dotenv' || format === 'properties';
  const matches = ([name, value]: [string, ConfigValue]): boolean => {
    const found = read[format === 'dotenv' ? `K_${name}` : name];
    const decoded: unknown = isFlat && typeof value !== 'string' ? JSON.parse(String(found)) : found;
    return JSON.stringify(decoded) === JSON.stringify(value);
  };
  return Object.keys(read).length === Object.keys(tree).length && Object.entries(tree).every(matches);
}

async function misread(
  format: OutputFormat,
  read: Reader,
  plant = (file: string): string => file,
): Promise<unknown[]> {
  const fitting = (tree: ConfigTree): ConfigTree =>
    Object.fromEntries(Object.entries(tree).filter(([, value]) => fitsDotenv(value)));
  const trees = format === 'dotenv' ? plainNames.map(fitting) : anyNames;
  const files = trees.map((tree) => plant(renderOutput(format, tree, { prefix: 'K' })));
  const parsed = await read(files);
  return trees.flatMap((tree, at) =>
    readsBack(format, tree, parsed[at]) ? [] : [{ tree, file: files[at], parsed: parsed[at] }],
  );
}

function errorOf(render: () => unknown): UnrepresentableError | undefined {
  try {
    render();
    return undefined;
  } catch (error) {
    if (error instanceof UnrepresentableError) return error;
    throw error;
  }
}

describe(`rendered configuration (seed ${seed})`, () => {
  it.each(readers)('%s reads back unchanged in %s', async (format, _, read) => {
    expect((await misread(format, read)).slice(0, 2)).toEqual([]);
    expect(existsSync(marker)).toBe(false);
  });

  it('names exactly the values that dotenv cannot hold', () => {
    const unfit = plainNames.map((tree) =>
      Object.keys(tree)
        .filter((name) => !fitsDotenv(tree[name]))
        .sort(),
    );
    const errors = plainNames.map((tree) => errorOf(() => renderOutput('dotenv', tree, { prefix: 'K' })));
    expect(errors.map((error) => [...(error?.paths ?? [])].sort())).toEqual(unfit);
    expect(unfit.flat().length).toBeGreaterThan(20);
  });

  it('finds planted bugs: unquoted YAML words, and dotenv in double quotes', async () => {
    const bareWords = (file: string): string => file.replace(/: "(yes|No)"$/gm, ': $1');
    expect(await misread('yaml', readers[1][2], bareWords)).not.toEqual([]);
    const doubleQuotes = (file: string): string => file.replace(/='(\$\(touch [\w/.-]+\))'$/gm, '="$1"');
    expect(await misread('dotenv', sourcedBy('sh'), doubleQuotes)).not.toEqual([]);
    expect(existsSync(marker)).toBe(true);
    rmSync(marker);
  });
});

describe('variables', () => {
  it('derives names from paths, and writes lists as JSON', () => {
    const tree = { retry: { max: 5, backOffMs: 0.5 }, 'db.read-only': true, hosts: ['a', 1], none: {} };
    expect(Object.fromEntries(renderVariables(tree, { prefix: 'APP_' }))).toEqual({
      APP_RETRY_MAX: '5',
      APP_RETRY_BACK_OFF_MS: '0.5',
      APP_DB_READ_ONLY: 'true',
      APP_HOSTS: '["a",1]',
      APP_NONE: '{}',
    });
    expect([...renderVariables({ ...tree, bad: '\0' }, { only: ['RETRY_MAX'] })]).toEqual([
      ['RETRY_MAX', '5'],
    ]);
    expect(() => renderVariables(tree, { prefix: 'A;b' })).toThrow('invalid variable name or prefix');
  });

  it.each<[ConfigTree, string[]]>([
    [{ retry: { max: 'hunter2' }, retry_max: 'hunter2' }, ['retry.max', 'retry_max']],
    [{ a: 'hunter2\0', fine: 1 }, ['a']],
    [{ '1st': 'hunter2', größe: 'hunter2' }, ['1st', 'größe']],
  ])('names the paths of %j, and no value', (tree, paths) => {
    const error = errorOf(() => renderVariables(tree));
    expect(error?.paths).toEqual(paths);
    for (const path of paths) expect(error?.message).toContain(`'${path}'`);
    expect(error?.message).not.toContain('hunter2');
  });

  it('rejects dotenv names whose assignment can execute code', () => {
    const tree = { random: 'a[$(id)]', path: '/tmp', ld: { preload: 'x.so' }, port: 1 };
    expect(errorOf(() => renderOutput('dotenv', tree))?.paths).toEqual(['random', 'path', 'ld.preload']);
  });
});
