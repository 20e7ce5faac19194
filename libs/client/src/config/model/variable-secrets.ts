import { type ConfigValue, secretVariablesIn } from '@conclave/config-model';
import { maskedValue, placeholder, type Secret, stringsIn } from './redaction.js';

type Environment = Readonly<Record<string, string | undefined>>;

/** A shorter value occurs in a secret by coincidence. */
const partLength = 4;

/**
 * The decrypted values that the preload or `conclave run` has put into variables, with the variable as their path.
 *
 * @param more further variables to treat as secret.
 */
export function variableSecrets(environment: Environment, more: readonly string[] = []): readonly Secret[] {
  return [...new Set([...secretVariablesIn(environment), ...more])].flatMap((path) =>
    stringsIn(environment[path]).map((text) => ({ path, text })),
  );
}

/** True for a value that contains a secret, or a part of one such as the password of a URL. */
export function derivesFrom(value: ConfigValue | undefined, secrets: readonly Secret[]): boolean {
  return stringsIn(value).some((own) =>
    secrets.some(({ text }) => own.includes(text) || (own.length >= partLength && text.includes(own))),
  );
}

export function maskedEnvironment(environment: Environment, secrets: readonly Secret[]): Environment {
  const texts = new Set(secrets.map(({ text }) => text));
  return Object.fromEntries(
    Object.entries(environment).map(([name, value]) => [name, texts.has(value ?? '') ? placeholder : value]),
  );
}

export function maskedIfDerived(
  value: ConfigValue | undefined,
  secrets: readonly Secret[],
): ConfigValue | undefined {
  return value !== undefined && derivesFrom(value, secrets) ? maskedValue(value) : value;
}
