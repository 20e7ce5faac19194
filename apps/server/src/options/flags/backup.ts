import { duration, text, wholeNumber } from '../flag.js';

/** Options for scheduled backups. */
export const backupFlags = {
  backupDir: text(
    'backup-dir',
    '',
    'Directory for scheduled backups, on a separate volume. Several members can share it.',
    { defaultNote: 'no scheduled backups' },
  ),
  backupInterval: duration(
    'backup-interval',
    '1h',
    { min: 1_000, max: 30 * 24 * 3_600_000 },
    'Time between scheduled backups. The schedule survives restarts.',
  ),
  backupKeep: wholeNumber(
    'backup-keep',
    24,
    { min: 1, max: 100_000, unit: 'backups' },
    'Number of scheduled backups to retain per member.',
  ),
} as const;
