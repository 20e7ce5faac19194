import { CenterError, type FailureReason } from '@conclave/center-api';

/** An unknown route has the same code as an unknown name, so only Nest's message distinguishes them. */
export function isUnknownRoute(error: unknown): boolean {
  return (
    error instanceof CenterError && error.code === 'not-found' && /^Cannot [A-Z]+ \/api\//.test(error.message)
  );
}

/** A current center names the same field when it rejects the value. */
export function isUnknownField(error: unknown, field: string): boolean {
  return error instanceof CenterError && error.message.startsWith(`property ${field} should not exist`);
}

/** A rejection handler for a request whose route, or one of whose `fields`, older centers do not have. */
export function tooOldFor(feature: string, ...fields: readonly string[]): (error: unknown) => never {
  return (error) => {
    if (!isUnknownRoute(error) && !fields.some((field) => isUnknownField(error, field))) throw error;
    const message = `the config center is too old for ${feature}; nothing was changed; upgrade it`;
    throw new Error(message, { cause: error });
  };
}

/** Older centers reject unknown fields, so an option is sent only after a reason shows that the center has it. */
export function onReason<T>(
  reasons: readonly FailureReason[],
  retry: () => Promise<T>,
): (error: unknown) => Promise<T> {
  return (error) => {
    if (error instanceof CenterError && reasons.some((reason) => reason === error.reason)) return retry();
    throw error;
  };
}
