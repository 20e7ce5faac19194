import { CenterError } from '@conclave/center-api';

/** An unknown route has the same code as an unknown name, so only Nest's message distinguishes them. */
export function isUnknownRoute(error: unknown): boolean {
  return (
    error instanceof CenterError && error.code === 'not-found' && /^Cannot [A-Z]+ \/api\//.test(error.message)
  );
}

/** A rejection handler for a request whose route, or whose `field`, older centers do not have. */
export function tooOldFor(feature: string, field?: string): (error: unknown) => never {
  return (error) => {
    const isUnknownField = field !== undefined && error instanceof CenterError && error.field === field;
    if (!isUnknownRoute(error) && !isUnknownField) throw error;
    const message = `the config center is too old for ${feature}; nothing was changed; upgrade it`;
    throw new Error(message, { cause: error });
  };
}
