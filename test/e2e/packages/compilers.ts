import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { repositoryRoot } from '../../members/member-process.js';

/** TypeScript 7. Its threads would only add CPU time, because other specs use the other cores. */
export const nativeCompiler: readonly string[] = [
  join(repositoryRoot, 'node_modules/@typescript/native/bin/tsc'),
  '--singleThreaded',
];

/** The TypeScript version that a project has installed. */
export function compilerOf(project: string): readonly string[] {
  return ['--max-semi-space-size=64', join(project, 'node_modules/typescript/bin/tsc')];
}

/** Writes a tsconfig.json into the folder, and compiles it. Returns the errors, or an empty string. */
export function compile(
  folder: string,
  config: object,
  compiler: readonly string[] = nativeCompiler,
): string {
  writeFileSync(join(folder, 'tsconfig.json'), JSON.stringify(config));
  const { status, stdout, stderr } = spawnSync(process.execPath, compiler, { cwd: folder, encoding: 'utf8' });
  return `${stdout}${stderr}` || (status === 0 ? '' : `tsc exited with ${status}`);
}
