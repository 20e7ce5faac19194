import { InvalidArgumentError } from './errors.js';

const oldestMajor = 26;

/**
 * npm only warns of an unsupported Node.js, on which the SDK would fail much later, as when it releases a lock.
 *
 * @throws InvalidArgumentError
 */
export function checkNodeVersion(version: string = process.versions.node): void {
  if (Number.parseInt(version, 10) >= oldestMajor) return;
  throw new InvalidArgumentError(
    `the Conclave SDK needs Node.js ${oldestMajor} or later, and this is ${version}; upgrade Node.js`,
  );
}
