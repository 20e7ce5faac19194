import { CenterError } from '@conclave/center-api';

/** An unknown route has the same code as an unknown name, so only Nest's message distinguishes them. */
export function isUnknownRoute(error: unknown): boolean {
  return (
    error instanceof CenterError && error.code === 'not-found' && /^Cannot [A-Z]+ \/api\//.test(error.message)
  );
}

/** A rejection handler for a request whose route, or one of whose `fields`, older centers do not have. */
export function tooOldFor(feature: string, ...fields: readonly string[]): (error: unknown) => never {
  return (error) => {
    // A current center names the same field when it rejects the value.
    const isUnknownField =
      error instanceof CenterError &&
      fields.some((field) => error.message.startsWith(`property ${field} should not exist`));
    if (!isUnknownRoute(error) && !isUnknownField) throw error;
    const message = `the config center is too old for ${feature}; nothing was changed; upgrade it`;
    throw new Error(message, { cause: error });
  };
}
