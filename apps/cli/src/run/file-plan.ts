import { extname, resolve } from 'node:path';
import { UsageError } from '../exit-codes.js';
import { type Launch } from '../supervision/messages.js';
import { type FileFormat, type RunFlags } from './run-flags.js';

export interface PlannedFile {
  readonly path: string;
  /** Undefined selects the format of the first namespace. */
  readonly format: FileFormat | undefined;
}

const pathVariable = 'CONCLAVE_CONFIG_FILE';

const formatsByExtension: Readonly<Record<string, FileFormat>> = {
  '.json': 'json',
  '.yaml': 'yaml',
  '.yml': 'yaml',
  '.properties': 'properties',
  '.env': 'dotenv',
};

/** The files of a command line, in its order. @throws UsageError */
export function plannedFiles({
  file: paths = [],
  format = [],
  check = [],
}: RunFlags): readonly PlannedFile[] {
  const formats = formatsOf(paths, format);
  const files = paths.map((path, at) => ({ path: resolve(path), format: formats[at] }));
  for (const file of files)
    if (files.some((other) => other.path === file.path && other.format !== file.format))
      throw new UsageError(`--file ${file.path} has two formats; pass another path for one of them`);
  checkReferences(paths, check);
  return files;
}

/** Names each file by its position, and the last one also without a number. Removes the paths of an outer wrapper. */
export function withFileVariables(
  environment: Launch['environment'],
  paths: readonly string[],
): Launch['environment'] {
  const inherited = Object.entries(environment).filter(([name]) => !/^CONCLAVE_CONFIG_FILE_\d+$/.test(name));
  const numbered = paths.map((path, at) => [numberedVariable(at), path] as const);
  return { ...Object.fromEntries([...inherited, ...numbered]), [pathVariable]: paths.at(-1) };
}

function numberedVariable(at: number): string {
  return `${pathVariable}_${at + 1}`;
}

function formatsOf(
  paths: readonly string[],
  given: readonly FileFormat[],
): readonly (FileFormat | undefined)[] {
  const implied = paths.map(formatByExtension);
  if (given.length === 0) return implied;
  if (given.length === paths.length) return given;
  const format = given.at(-1);
  if (paths.length > 1 && [...given, ...implied].some((other) => other !== undefined && other !== format))
    throw new UsageError(
      `--format is ambiguous with ${paths.length} files; pass one --format for each --file, in the same order`,
    );
  return paths.map(() => format);
}

function formatByExtension(path: string): FileFormat | undefined {
  // The letter gives the file `.env` an extension.
  return formatsByExtension[extname(resolve(path).replaceAll('/', '/x')).toLowerCase()];
}

/** Rejects a check that would read another file than its author expects. */
function checkReferences(paths: readonly string[], checks: readonly string[]): void {
  const hasSeveral = new Set(paths).size > 1;
  for (const check of checks.filter((each) => !each.includes(pathVariable))) {
    const at = paths.findIndex((path) => check.split(/[\s'"=]/).includes(path));
    if (at === -1) continue;
    const variable = hasSeveral ? numberedVariable(at) : pathVariable;
    throw new UsageError(
      `--check would validate the current file instead of the candidate; replace the path with "$${variable}", inside single quotes`,
    );
  }
  // In `--file A --check X --file B --check Y`, X looks like the check of A, but the variable names B.
  if (hasSeveral && checks.slice(0, -1).some((check) => /\bCONCLAVE_CONFIG_FILE\b/.test(check))) {
    const choices = paths.map((path, at) => `"$${numberedVariable(at)}" for ${path}`);
    throw new UsageError(
      `$${pathVariable} is ambiguous with several files and checks; use ${choices.join(', ')}`,
    );
  }
}
