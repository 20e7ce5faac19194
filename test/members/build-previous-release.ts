// The global setup of the upgrade tier. Several specs use the latest release, and must not build it at once.
import { hasRelease, latestRelease, releasedPackages } from './released-program.js';

export function setup(): void {
  if (hasRelease(latestRelease)) releasedPackages(latestRelease);
}
