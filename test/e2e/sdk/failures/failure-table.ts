import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { repositoryRoot } from '../../../members/member-process.js';

/** Ties a test to its row in the manual, so that neither is renamed or removed alone. */
export function expectDocumented(row: string): void {
  const page = readFileSync(join(repositoryRoot, 'docs/reference/guarantees.md'), 'utf8');
  expect(page).toContain(`\n| ${row} |`);
}
