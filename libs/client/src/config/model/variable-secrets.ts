import { type ConfigValue, secretVariablesIn } from '@conclave/config-model';
import { maskedValue, placeholderFor, schemeOf, type Secret, stringsIn } from './redaction.js';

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
    secrets.some(({ text }) => own.includes(text) || isPartOf(own, text)),
  );
}

/** Like {@link derivesFrom}, without the values that only contain a secret. */
export function isPartOfAny(value: ConfigValue, secrets: readonly Secret[]): boolean {
  return stringsIn(value).some((own) => secrets.some(({ text }) => isPartOf(own, text)));
}

/** A part must reach beyond a URL's scheme, which often equals a public value such as the database type. */
function isPartOf(value: string, secret: string): boolean {
  return value.length >= partLength && secret.includes(value, schemeOf(secret).length - value.length + 1);
}

export function maskedEnvironment(environment: Environment, secrets: readonly Secret[]): Environment {
  const texts = new Set(secrets.map(({ text }) => text));
  return Object.fromEntries(
    Object.entries(environment).map(([name, value]) => [
      name,
      value !== undefined && texts.has(value) ? placeholderFor(value) : value,
    ]),
  );
}

export function maskedIfDerived(
  value: ConfigValue | undefined,
  secrets: readonly Secret[],
): ConfigValue | undefined {
  return value !== undefined && derivesFrom(value, secrets) ? maskedValue(value) : value;
}
