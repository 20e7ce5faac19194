import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

/**
 * Creates a temporary folder for the data of members. Each start writes a log segment of 64 MiB, so
 * scripts/test.mjs selects a folder in memory for the tiers that start hundreds of members.
 */
export function createDataFolder(prefix: string): string {
  return mkdtempSync(join(process.env['MEMBER_DATA_ROOT'] ?? tmpdir(), prefix));
}
