import { firstValueFrom } from 'rxjs';
import { type Duration } from '../base/duration.js';
import { ConfigInvalidError, ConfigUnavailableError, InvalidArgumentError } from '../base/errors.js';
import { type ConclaveClient } from '../client.js';
import { peekSnapshots } from '../config/config-internals.js';
import { shownName } from '../config/model/config-options.js';
import { envFileValues, filesIn } from '../process/application-files.js';
import { variablesFromFiles } from '../process/env-files.js';
import { defaultVarsFile } from '../process/example-file.js';
import { type ProcessPlan } from '../process/process-plan.js';
import { loadSchema } from './schema-files.js';
import { type Documents, Variables } from './variables.js';

let output: ((text: string) => void) | undefined;

/** @param write undefined for stderr. */
export function printTo(write: typeof output): void {
  output = write;
}

export function print(message: string): void {
  const line = `conclave: ${message}\n`;
  if (output === undefined) process.stderr.write(line);
  else output(line);
}

export function warn(message: string): void {
  print(`warning: ${withOwnRemedies(message)}`);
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

/** The variables of this process. @throws InvalidArgumentError */
export function processVariables(plan: ProcessPlan, root: string, schema: string | undefined): Variables {
  const { variables } = plan;
  if (variables === undefined)
    throw new InvalidArgumentError(
      `${defaultVarsFile} does not exist, so no variable is permitted; deploy a file that lists them as NAME=, or add &prefix=APP to CONCLAVE_URL`,
    );
  return new Variables(
    { ...plan, variables },
    {
      environment: process.env,
      root,
      fileValues: envFileValues(filesIn(root)),
      fromFiles: variablesFromFiles(process),
      loadSchema: schema === undefined ? undefined : (released) => loadSchema(schema, root, released),
      warn,
    },
  );
}

/**
 * Waits for the first documents of the requested namespaces.
 *
 * @throws ConfigInvalidError, ConfigUnavailableError (rejects) when one of the plan has none.
 */
export async function firstDocuments(
  { config, connection$ }: ConclaveClient,
  plan: ProcessPlan,
): Promise<Documents> {
  const documents = await firstValueFrom(peekSnapshots(config));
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
