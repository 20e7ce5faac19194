import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { removeStaleTarballs } from './stale-tarballs.mjs';

it('deletes only the other versions of the package', () => {
  const folder = mkdtempSync(join(tmpdir(), 'conclave-tarballs-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const kept = ['conclave-client-0.5.0.tgz', 'conclave-client-notes.txt', 'conclave-server-0.4.0.tgz'];
  for (const file of [...kept, 'conclave-client-0.4.0.tgz']) writeFileSync(join(folder, file), '');
  removeStaleTarballs(folder, 'client', 'conclave-client-0.5.0.tgz');
  expect(readdirSync(folder).sort()).toEqual(kept);
});
