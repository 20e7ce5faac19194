// The global setup of the upgrade tier. Its specs run in parallel, and must not build into the same folder at once.
import { hasRelease, releasedProgram } from './released-program.js';

export function setup(): void {
  if (hasRelease('6c23ad2')) releasedProgram('6c23ad2');
}
