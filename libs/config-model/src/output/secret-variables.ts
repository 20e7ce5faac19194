type Environment = Readonly<Record<string, string | undefined>>;

/** Lists the variables with decrypted values, so that an SDK in the process or in its children can redact them. */
const listVariable = 'CONCLAVE_SECRET_VARIABLES';

export function secretVariablesIn(environment: Environment): readonly string[] {
  return environment[listVariable]?.split(',') ?? [];
}

/** The variable to add to `environment` together with `variables`; none if there is no secret. */
export function secretVariablesMark(
  environment: Environment,
  variables: Iterable<readonly [string, string]>,
  secrets: readonly string[],
): Readonly<Record<string, string>> {
  // A list becomes JSON.
  const isSecret = (value: string): boolean =>
    secrets.some((secret) => value === secret || value.includes(JSON.stringify(secret)));
  const added = [...variables].flatMap(([name, value]) => (isSecret(value) ? name : []));
  const names = new Set([...secretVariablesIn(environment), ...added]);
  return names.size === 0 ? {} : { [listVariable]: [...names].join(',') };
}
