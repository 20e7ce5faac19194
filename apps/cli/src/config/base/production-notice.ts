import { type Env } from '@conclave/center-api';
import { type ConfigSession } from './session.js';
import { commandLine } from './words.js';

/** Call it for a new environment. The mark can come from its name alone, and changes how releases behave. */
export function noteProductionMark(
  { terminal }: ConfigSession,
  { name, isProduction }: Pick<Env, 'name' | 'isProduction'>,
): void {
  if (!isProduction) return;
  const command = commandLine(['config', 'env', 'edit', name, '--no-production']);
  terminal.tell(
    `'${name}' is marked as production: a release waits for its verdict, and is rolled back if it breaks instances; to remove the mark, run: ${command}`,
  );
}
