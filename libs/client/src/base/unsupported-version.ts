import { InvalidArgumentError } from './errors.js';
import { sdkVersion } from './sdk-version.js';

/** The parts of Conclave that share state with this copy of the SDK, each with the step that upgrades it. */
const remedies = {
  'the conclave run that started this process': 'upgrade the CLI',
  'the preload of this process':
    'load @conclave/client/register from the same installation as the application',
  'another copy of the SDK in this process': 'find it with "npm ls @conclave/client", and upgrade it',
} as const;

export function unsupportedVersionError(part: keyof typeof remedies): InvalidArgumentError {
  return new InvalidArgumentError(
    `${part} is too old for @conclave/client ${sdkVersion}, which needs 0.6.0 or later; ${remedies[part]}`,
  );
}
