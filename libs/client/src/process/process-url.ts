import { type ConnectionUrl, parseConnectionUrl } from '@conclave/config-model';
import { readdirSync } from 'node:fs';
import { InvalidArgumentError } from '../base/errors.js';
import { envFileValues, filesIn } from './application-files.js';
import { type Environment, isHiddenUrl } from './marks.js';
import { isTestRunner, mayBeDeployment, type ProcessFacts, processFacts } from './process-role.js';

/** The URL when the SDK was loaded. A test that sets another one later has chosen its own server. */
const inheritedUrl = process.env['CONCLAVE_URL']?.trim();

/** The `CONCLAVE_URL` of a process. A test has none, unless it has chosen it. @throws InvalidArgumentError */
export function urlOf(environment: Readonly<Environment>): ConnectionUrl | undefined {
  if (isUrlIgnored({ ...processFacts(), environment })) return undefined;
  try {
    return parseConnectionUrl(environment['CONCLAVE_URL']);
  } catch (error) {
    throw new InvalidArgumentError((error as Error).message);
  }
}

/** Why {@link urlOf} has no result. */
export function whyNoUrl(environment: Readonly<Environment>): string {
  return isUrlIgnored({ ...processFacts(), environment })
    ? 'a test ignores CONCLAVE_URL unless you set CONCLAVE_PRELOAD=on'
    : 'CONCLAVE_URL is not set';
}

/** True for a test whose `CONCLAVE_URL` comes from its shell or from a `.env` file, and may lead to production. */
export function isUrlIgnored(facts: ProcessFacts, inherited = inheritedUrl): boolean {
  const url = facts.environment['CONCLAVE_URL']?.trim();
  const mode = modeOf(facts);
  if (!url || mode === 'on') return false;
  const isHidden = isHiddenUrl(facts.environment);
  if (isHidden === true) return true;
  if (!isTestRunner(facts)) return mode === 'off' && mayBeDeployment(facts);
  if (isHidden === undefined && url === inherited) return true;
  return urlsInEnvFiles().includes(url);
}

/** The URLs in `.env` and `.env.*`, except in `.env.test*`, which is written for tests. */
function urlsInEnvFiles(): readonly string[] {
  return readdirSync('.')
    .filter((name) => /^\.env($|\.(?!test))/.test(name))
    .flatMap((name) => {
      try {
        return envFileValues(filesIn('.'), name)['CONCLAVE_URL']?.trim() ?? [];
      } catch {
        // The application cannot have loaded an unreadable file either.
        return [];
      }
    });
}

/** @throws InvalidArgumentError if the process has a URL, and can be either a test or a deployment. */
export function checkTestMode(facts: ProcessFacts): void {
  const mode = modeOf(facts);
  if (mode === 'on' || mode === 'off' || !mayBeDeployment(facts)) return;
  throw new InvalidArgumentError(
    'NODE_ENV is test and CONCLAVE_URL is set, so this process can be a test or a deployment; set CONCLAVE_PRELOAD=on to connect, or CONCLAVE_PRELOAD=off to ignore the URL and use local values',
  );
}

/** With `NODE_ENV=test`, the command of `conclave run` is a deployment unless it is a known test runner. */
export function isWrappedDeployment(facts: ProcessFacts): boolean {
  return facts.environment['CONCLAVE_RUN_INSTANCE'] !== undefined && mayBeDeployment(facts);
}

/** `conclave run` sets `off` for its command, which must still connect. */
function modeOf(facts: ProcessFacts): string | undefined {
  return isWrappedDeployment(facts) ? 'on' : facts.environment['CONCLAVE_PRELOAD'];
}
