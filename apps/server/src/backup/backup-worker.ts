/** The thread that writes and verifies one backup file. It exits with an error if either step fails. */
import { setPriority } from 'node:os';
import { workerData } from 'node:worker_threads';
import { verifyBackupFile, writeBackupFile } from './backup-file.js';

export interface BackupThreadData {
  readonly source: string;
  readonly target: string;
}

// Only Linux has a priority per thread. A process that already has a lower one may not raise it.
try {
  if (process.platform === 'linux') setPriority(0, 10);
} catch {
  // The inherited priority stays.
}

const { source, target } = workerData as BackupThreadData;
verifyBackupFile(target, writeBackupFile(source, target));
