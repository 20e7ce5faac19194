import { type ConnectionUrl, parseConnectionUrl } from '@conclave/config-model';
import { InvalidArgumentError } from '../base/errors.js';
import { type Environment, isUrlIgnored } from './marks.js';

/** The `CONCLAVE_URL` of a process. A test has none if the preload has ignored it. @throws InvalidArgumentError */
export function urlOf(environment: Readonly<Environment>): ConnectionUrl | undefined {
  if (isUrlIgnored(environment)) return undefined;
  try {
    return parseConnectionUrl(environment['CONCLAVE_URL']);
  } catch (error) {
    throw new InvalidArgumentError((error as Error).message);
  }
}

/** Why {@link urlOf} has no result. */
export function whyNoUrl(environment: Readonly<Environment>): string {
  return isUrlIgnored(environment)
    ? 'a test ignores CONCLAVE_URL unless you set CONCLAVE_PRELOAD=on'
    : 'CONCLAVE_URL is not set';
}
