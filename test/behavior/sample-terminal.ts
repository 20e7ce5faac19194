import { execFileSync } from 'node:child_process';
import { expect } from 'vitest';
import { type Sample } from '../docs/samples.js';
import { type CliOptions, CliRun } from './run-cli.js';

export interface SampleOptions extends CliOptions {
  /** Parts of the commands and of the shown output that differ in the test, such as a path or an id. */
  readonly replacements?: Readonly<Record<string, string>>;
}

/** Timestamps, ages and IP addresses differ from run to run. */
const unstable =
  /\d{4}-\d\d-\d\d[T ]\d\d:\d\d(:\d\d(\.\d+)?)?(Z|[+-]\d\d:\d\d)?|\d+[smhd]( \d+[smh])? ago|\d+(\.\d+){3}(:\d+)?/g;

/** Runs the `conclave` commands of samples against a fixture, as a reader would in one terminal. */
export class SampleTerminal {
  private readonly exported: NodeJS.ProcessEnv = {};

  constructor(
    private readonly fixture: { readonly environment: NodeJS.ProcessEnv },
    private readonly options: SampleOptions = {},
  ) {}

  /**
   * Runs the samples in order, compares the output that they show, and returns all that they printed.
   * A command must exit with 0, unless it ends with a comment such as `# exits with 5`.
   */
  async run(samples: Sample | readonly Sample[], options: SampleOptions = {}): Promise<string> {
    let printed = '';
    for (const sample of [samples].flat()) printed += await this.runSample(sample, options);
    return printed;
  }

  private async runSample({ code, output, location }: Sample, given: SampleOptions): Promise<string> {
    const { replacements = {}, ...options } = { ...this.options, ...given };
    const replaced = (text: string): string =>
      Object.entries(replacements).reduce((result, [from, to]) => result.replaceAll(from, () => to), text);
    let printed = '';
    for (const line of replaced(code).replaceAll('\\\n', '').split('\n')) {
      const environment = {
        ...this.fixture.environment,
        ...this.options.environment,
        ...this.exported,
        ...given.environment,
      };
      printed += await this.runLine(line, location, { ...options, environment });
    }
    if (output !== undefined)
      expect(normalized(printed), `${location} shows other output than:\n${printed}\n`).toMatch(
        patternOf(replaced(output)),
      );
    return printed;
  }

  private async runLine(line: string, location: string, options: CliOptions): Promise<string> {
    const [program, ...words] = wordsOf(line.replace(/^npx /, ''), options.environment);
    if (program === undefined) return '';
    if (program === 'export') {
      for (const word of words) {
        const [name, ...value] = word.split('=');
        this.exported[name] = value.join('=');
      }
      return '';
    }
    if (program !== 'conclave') throw new Error(`${location}: "${line}" is not a conclave command`);
    const run = new CliRun(words, options);
    const code = await run.exitCode;
    const expectedCode = Number(/# exits with (\d+)/.exec(line)?.[1] ?? 0);
    expect(code, `${location}: ${line}\n${run.printed()}`).toBe(expectedCode);
    return run.printed();
  }
}

/** Lets a real shell handle quotes, variables and comments. */
function wordsOf(line: string, env: NodeJS.ProcessEnv = {}): string[] {
  if (/[|<>;&`(]/.test(line.replaceAll(/'[^']*'|"[^"`(]*"|#.*/g, '')))
    throw new Error(`"${line}" needs a shell; run it with fixture.script()`);
  const text = execFileSync('/bin/sh', ['-fc', `printf '%s\\0' first ${line}`], { env, encoding: 'utf8' });
  return text.split('\0').slice(1, -1);
}

/** Also ignores the widths of columns, which depend on the unstable values. */
function normalized(text: string): string {
  const lines = text.replaceAll(unstable, '*').trimEnd().split('\n');
  return lines.map((line) => `${line.trim().replaceAll(/ +/g, ' ')}\n`).join('');
}

/** An ellipsis on a line of its own stands for any lines, and one within a line for any part of it. */
function patternOf(shown: string): RegExp {
  const lines = normalized(shown).split('\n').slice(0, -1);
  const patterns = lines.map((line) =>
    line === '…'
      ? '(.*\\n)*'
      : `${line
          .split('…')
          .map((part) => RegExp.escape(part))
          .join('.*')}\\n`,
  );
  return new RegExp(`^${patterns.join('')}$`);
}
