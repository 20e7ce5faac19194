import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { repositoryRoot } from '../members/member-process.js';
import { hasRelease, latestRelease, latestVersion, packedRelease } from '../members/released-program.js';
import { type StepKind, stepKinds } from './plan.js';
import { directKinds, rolloutKinds } from './rollout-values.js';

export const usage = `Usage: npm run drill -- [options]

  --seed=N           chooses the steps (default: 1)
  --steps=N          number of steps (default: one of each kind)
  --only=KINDS       comma-separated kinds of steps (default: ${stepKinds.join(', ')});
                     also rollouts, for all of these: ${rolloutKinds.join(', ')};
                     and releases, for the same with the prefix direct-
  --commit=COMMIT    build and use the packages of this commit
  --packages=FOLDER  use this output of \`npm run pack\` (default: dist/packages)
  --help             print this help`;

export interface CommandLine {
  readonly seed: number;
  readonly steps: number;
  readonly kinds: readonly StepKind[];
  /** Returns the folder of the packages, after building them if necessary. */
  readonly packages: () => string;
  readonly wantsHelp: boolean;
}

/** @throws Error for unusable arguments. */
export function parseCommandLine(args: string[]): CommandLine {
  const { values } = parseArgs({
    args,
    options: {
      seed: { type: 'string', default: '1' },
      steps: { type: 'string' },
      only: { type: 'string', default: stepKinds.join() },
      commit: { type: 'string' },
      packages: { type: 'string' },
      help: { type: 'boolean', default: false },
    },
  });
  const { commit, packages } = values;
  if (commit !== undefined && packages !== undefined) throw new Error('pass either --commit or --packages');
  const kinds = values.only.split(',').flatMap(parseKinds);
  return {
    seed: parseInteger('--seed', values.seed, 2 ** 32 - 1),
    steps: parseInteger('--steps', values.steps ?? String(kinds.length), 1_000),
    kinds,
    packages: commit === undefined ? packagesIn(packages) : packagesOf(commit),
    wantsHelp: values.help,
  };
}

function parseInteger(flag: string, text: string, max: number): number {
  if (!/^[1-9]\d*$/.test(text) || Number(text) > max)
    throw new Error(`${flag} must be an integer from 1 to ${max}`);
  return Number(text);
}

function parseKinds(text: string): readonly StepKind[] {
  if (text === 'rollouts') return rolloutKinds;
  if (text === 'releases') return directKinds;
  const kind = [...stepKinds, ...rolloutKinds, ...directKinds].find((each) => each === text);
  if (kind === undefined) throw new Error(`--only: unknown kind of step '${text}'`);
  return [kind];
}

function packagesIn(path = join(repositoryRoot, 'dist/packages')): () => string {
  // npm runs scripts in the repository root, and names the caller's directory in INIT_CWD.
  const folder = resolve(process.env['INIT_CWD'] ?? '.', path);
  if (!existsSync(join(folder, 'client/package.json')))
    throw new Error(`--packages: ${folder} is not an output of \`npm run pack\``);
  return () => folder;
}

function packagesOf(commit: string): () => string {
  if (!hasRelease(commit)) throw new Error(`--commit: this clone has no commit ${commit}`);
  if (
    spawnSync('git', ['merge-base', '--is-ancestor', latestRelease, commit], { cwd: repositoryRoot })
      .status !== 0
  )
    throw new Error(
      `--commit: ${commit} does not contain ${latestVersion}; pass ${latestRelease} or a later commit`,
    );
  // Builds are cached by name, and a branch can move.
  const hash = execFileSync('git', ['rev-parse', '--short=7', commit], {
    cwd: repositoryRoot,
    encoding: 'utf8',
  });
  return () => packedRelease(hash.trim());
}
