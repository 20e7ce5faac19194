import { envFileName } from '@conclave/config-model';
import { DocumentRejection } from './archived-document.js';
import { isEnvName } from './source-layout.js';

/**
 * Rejects a file such as `.env.production` or `application-prod.yml` if its name contradicts the default environment.
 * The name never selects the environment, so that a staging job cannot write production drafts.
 *
 * @param existing the environments of the config center.
 * @throws DocumentRejection
 */
export function checkNamedEnvironment(file: string, env: string, existing: readonly string[]): void {
  const named = candidatesOf(file).find((name) => name !== 'local' && isEnvName(name, existing));
  if (named === undefined || named === env) return;
  // `development` and `dev` are two spellings of one environment, unless both exist.
  if (!existing.includes(named) && env.toLowerCase().includes(named.toLowerCase().slice(0, 3))) return;
  throw new DocumentRejection(
    `its name suggests the environment ${named}, but the default is ${env}; choose the environment (--env)`,
    { choices: ['env'] },
  );
}

function candidatesOf(file: string): readonly string[] {
  const envFile = envFileName(file);
  const stem = envFile?.stem ?? file.slice(file.lastIndexOf('/') + 1, file.lastIndexOf('.'));
  return [...stem.split(/[._-]/).slice(-1), ...(envFile?.suffix.split('.') ?? [])];
}
