import { join } from 'node:path';

/** The folder for the state of a member within the data directory, as in etcd. */
export function memberDirectory(dataDir: string): string {
  return join(dataDir, 'member');
}
