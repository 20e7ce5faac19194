import { type ConnectionUrl, likelySecrets } from '@conclave/config-model';
import { resolve } from 'node:path';
import { ConfigInvalidError, InvalidArgumentError } from '../base/errors.js';
import { type ConclaveClient, assembleClient } from '../client.js';
import { type ConfigClassRef, DeclarationError } from '../config/model/config-class.js';
import { internal, type InternalConfigOptions } from '../config/model/config-options.js';
import { KnownSecrets } from '../config/model/known-secrets.js';
import { redactMessages } from '../config/model/redaction.js';
import { envFileValues, filesIn } from '../process/application-files.js';
import { stopIgnoringUrl } from '../process/marks.js';
import { planOf, type ProcessPlan } from '../process/process-plan.js';
import { whyNoUrl } from '../process/process-url.js';
import { connectionUrlOf } from '../url-options.js';
import { firstDocuments, processVariables, startTimeout, warn } from './application.js';
import { type ConnectionOptions, declaredClasses, defaultConnection } from './declared-classes.js';
import { loadSchema } from './schema-files.js';
import { importExports, redactedViolations } from './schema.js';

const secrets = new KnownSecrets();

export interface CheckResult {
  readonly subject: string;
  readonly violations: readonly string[];
}

/**
 * Validates a build against the current releases. It writes nothing, neither to the store nor to the cache.
 *
 * @throws ConclaveError (rejects) when something cannot be checked, and the errors of the modules.
 */
export async function* checkBuild(
  modules: readonly string[],
  schema: string | undefined,
): AsyncGenerator<CheckResult> {
  stopIgnoringUrl(process.env);
  const url = connectionUrlOf({});
  if (schema === undefined && modules.length === 0)
    throw new InvalidArgumentError(
      'nothing to check; name a compiled module such as dist/app.module.js, or pass --schema',
    );
  if (schema !== undefined && url === undefined)
    throw new InvalidArgumentError(`${whyNoUrl(process.env)}; set it to the URL of the environment to check`);
  if (url !== undefined) yield* checkVariablesOf(url, schema);
  const exported: unknown[] = [];
  for (const path of modules) exported.push(...Object.values(await importExports(resolve(path))));
  const connections = [...(await declaredClasses(exported))].filter(([, { classes }]) => classes.size > 0);
  if (connections.length === 0 && schema === undefined)
    throw new InvalidArgumentError(
      `nothing to check: ${modules.join(', ')} has no config class; name the root module, or pass --schema`,
    );
  for (const [name, { classes, options }] of connections) {
    if (options === undefined && name !== defaultConnection)
      throw new InvalidArgumentError(
        `the options of the connection '${name}' come from a factory; check its classes from a module that only exports them, with its CONCLAVE_URL`,
      );
    yield* checkClasses(options ?? {}, [...classes]);
  }
}

/** Validates the variables of this process, which `conclave run --check` has set. It does not connect. */
export async function* checkEnvironment(schema: string | undefined): AsyncGenerator<CheckResult> {
  if (schema === undefined) throw new InvalidArgumentError('--from-env needs --schema or CONCLAVE_SCHEMA');
  const check = await loadSchema(schema, process.cwd());
  const variables = { ...envFileValues(filesIn('.')), ...process.env };
  // An earlier `conclave run` does not list its secret variables.
  const suspected = likelySecrets(
    new Map(Object.entries(variables).map(([name, value]) => [name, value ?? ''])),
    [],
  );
  yield { subject: schema, violations: await redactedViolations(check, variables, suspected) };
}

/** Without a schema, the application may not use the preload, and then has no variables to check. */
async function* checkVariablesOf(
  url: ConnectionUrl,
  schema: string | undefined,
): AsyncGenerator<CheckResult> {
  if ((schema ?? url.namespaces ?? url.app) === undefined) return;
  const plan = planOf('preload', { url, read: filesIn('.') });
  if (schema === undefined && plan.variables === undefined) return;
  yield* checkVariables(plan, schema, (schema ?? url.namespaces) === undefined);
  warnOfUnset(plan);
}

/** The file's variables are optional, so this is no violation. The released ones must be set already. */
function warnOfUnset({ varsFile, variables, required, namespaces, env }: ProcessPlan): void {
  const values = { ...envFileValues(filesIn('.')), ...process.env };
  const unset = (variables?.only ?? []).filter(
    (name) => !Object.hasOwn(values, name) && !required.includes(name),
  );
  if (varsFile === undefined || unset.length === 0) return;
  warn(
    `${varsFile} lists variables that have no value: ${unset.join(', ')}; ` +
      `unless they are optional or set at deployment, release them in ${namespaces.join(' or ')} in '${env}'`,
  );
}

/**
 * It also sets the variables, because modules read them while they load.
 *
 * @param isOptional a default namespace without a release is no error.
 */
async function* checkVariables(
  plan: ProcessPlan,
  schema: string | undefined,
  isOptional: boolean,
): AsyncGenerator<CheckResult> {
  const variables = processVariables(plan, process.cwd(), schema);
  const { app, env, namespaces } = variables.plan;
  const client = readingClient({ app, env });
  const subject = `${schema ?? 'variables'} (${namespaces.join(', ')} in '${env}')`;
  try {
    for (const name of namespaces) client.config.document$(name).subscribe();
    const documents = await firstDocuments(client, variables.plan);
    if (isOptional && [...documents.values()].every(({ exists }) => !exists)) return;
    secrets.remember(documents.values(), 'candidate');
    const violations = await variables.validate(documents);
    await variables.apply(documents);
    yield { subject, violations };
  } finally {
    await client.close({ drain: 0 });
  }
}

async function* checkClasses(
  options: ConnectionOptions,
  classes: readonly ConfigClassRef<object>[],
): AsyncGenerator<CheckResult> {
  const client = readingClient(options);
  const env = client.config.identity?.env;
  try {
    for (const configClass of classes) {
      const subject = env === undefined ? configClass.name : `${configClass.name} (in '${env}')`;
      yield { subject, violations: await client.config.ref(configClass).then(() => [], violationsIn) };
    }
  } finally {
    await client.close({ drain: 0 });
  }
}

function violationsIn(error: unknown): readonly string[] {
  if (error instanceof ConfigInvalidError) return error.violations;
  if (error instanceof DeclarationError) return error.problems;
  throw error;
}

/** Removes the secrets that the check has put into variables. The output goes to the log of a pipeline. */
export function redacted(messages: readonly string[]): readonly string[] {
  return redactMessages(messages, secrets.all);
}

function readingClient(options: ConnectionOptions): ConclaveClient {
  const config: Partial<InternalConfigOptions> = {
    ...picked(options, ['app', 'env', 'appKey', 'secretKeys', 'overrideFile', 'environment', 'moduleValues']),
    report: false,
    cache: false,
    start: { mode: 'require-live', timeout: startTimeout() },
    [internal]: { ignoresGray: true },
  };
  const hasApp = (options.app ?? connectionUrlOf(options)?.app) !== undefined;
  return assembleClient({
    ...picked(options, ['endpoints', 'auth', 'tls', 'keyPrefix']),
    ...(hasApp && { config }),
    onWarning: ({ code, message }) => void (code === 'release-rejected' || warn(message)),
  });
}

function picked<T extends object, K extends keyof T>(source: T, names: readonly K[]): Pick<T, K> {
  return Object.fromEntries(
    names.flatMap((name) => (source[name] === undefined ? [] : [[name, source[name]]])),
  ) as Pick<T, K>;
}
