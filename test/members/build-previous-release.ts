// The global setup of the upgrade tier. Its specs run in parallel, and must not build into the same folder at once.
import { hasRelease, packedRelease, releasesInCi } from './released-program.js';

export function setup(): void {
  for (const commit of releasesInCi.filter(hasRelease)) packedRelease(commit);
}
