import { type ConnectionUrl } from '@conclave/config-model';
import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { firstValueFrom } from 'rxjs';
import { type Duration } from '../base/duration.js';
import { ConfigInvalidError, ConfigUnavailableError } from '../base/errors.js';
import { type ConclaveClient } from '../client.js';
import { shownName } from '../config/model/config-options.js';
import { planOf, type PreloadPlan, type ReadFile } from './preload-plan.js';
import { loadSchema } from './schema.js';
import { type Documents, Variables } from './variables.js';

export function warn(message: string): void {
  process.stderr.write(`conclave: warning: ${withOwnRemedies(message)}\n`);
}

/** The SDK's remedies name options that the preload does not have. */
function withOwnRemedies(message: string): string {
  return message
    .replace(
      'auth.username and auth.password, or CONCLAVE_TOKEN or CONCLAVE_URL',
      'the token in CONCLAVE_URL',
    )
    .replace('fileCache({ directory })', 'XDG_CACHE_HOME')
    .replace(', or set config.report to false', '');
}

/** Undefined for a blank variable. A file with Windows line endings leaves a carriage return in it. */
export function setting(name: string): string | undefined {
  return process.env[name]?.trim() || undefined;
}

export function filesIn(root: string): ReadFile {
  return (path) => {
    try {
      return decoded(readFileSync(resolve(root, path)));
    } catch (error) {
      // A Python environment is often a folder named `.env`.
      if (['ENOENT', 'EISDIR'].includes((error as { code?: string }).code ?? '')) return undefined;
      throw error;
    }
  };
}

/** Windows PowerShell writes UTF-16. */
function decoded(bytes: Uint8Array): string {
  const encoding = bytes[0] === 0xff && bytes[1] === 0xfe ? 'utf-16le' : 'utf-8';
  return new TextDecoder(encoding).decode(bytes);
}

/** The variables of this process. @throws InvalidArgumentError */
export function processVariables(url: ConnectionUrl, root: string, schema: string | undefined): Variables {
  const load = schema === undefined ? undefined : () => loadSchema(schema, root);
  return new Variables(planOf(url, filesIn(root)), {
    environment: process.env,
    root,
    loadSchema: load,
    warn,
  });
}

/**
 * Waits for the first documents of the requested namespaces.
 *
 * @throws ConfigInvalidError, ConfigUnavailableError (rejects) when one of the plan has none.
 */
export async function firstDocuments(
  { config, connection$ }: ConclaveClient,
  plan: PreloadPlan,
): Promise<Documents> {
  const documents = await firstValueFrom(config.snapshot$());
  const missing = plan.namespaces.find((name) => !documents.has(shownName(plan, name)));
  if (missing === undefined) return documents;
  const { state, error } = (await firstValueFrom(config.status$)).get(shownName(plan, missing)) ?? {};
  if (state === 'rejected') throw new ConfigInvalidError(missing, 0n, [error ?? 'it is invalid']);
  const connection = await firstValueFrom(connection$);
  const cause =
    error ?? ('lastError' in connection ? connection.lastError?.message : undefined) ?? 'no response in time';
  const remedy = /auth|permission|password/i.test(cause)
    ? 'check the token and the environment in CONCLAVE_URL'
    : 'check CONCLAVE_URL and the store, or raise CONCLAVE_START_TIMEOUT';
  throw new ConfigUnavailableError(
    `cannot read ${missing} in '${plan.env}' (${withOwnRemedies(cause)}); ${remedy}`,
  );
}

/** @throws InvalidArgumentError (when the client is created) for a malformed duration. */
export function startTimeout(): Duration {
  return (setting('CONCLAVE_START_TIMEOUT') ?? '5s') as Duration;
}
