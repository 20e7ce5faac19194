import { mkdirSync, mkdtempSync, renameSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { buildIfChanged } from './source-stamp.mjs';

describe('a build step', () => {
  let folder: string;
  const at = (path: string): string => join(folder, path);
  const step = () => ({ sources: [at('lib'), at('lock')], output: at('output'), stamp: at('stamp') });

  async function builds(): Promise<boolean> {
    let hasRun = false;
    await buildIfChanged(step(), async () => {
      writeFileSync(at('output'), '');
      hasRun = true;
    });
    return hasRun;
  }

  beforeEach(async () => {
    folder = mkdtempSync(join(tmpdir(), 'conclave-stamp-'));
    mkdirSync(at('lib/dist'), { recursive: true });
    writeFileSync(at('lib/a.ts'), 'a');
    writeFileSync(at('lock'), '');
    expect(await builds()).toBe(true);
  });

  afterEach(() => rmSync(folder, { recursive: true }));

  it.each<[string, () => void]>([
    ['a source changes', () => writeFileSync(at('lib/a.ts'), 'b')],
    ['a source is renamed', () => renameSync(at('lib/a.ts'), at('lib/b.ts'))],
    ['a single source file changes', () => writeFileSync(at('lock'), 'b')],
    ['its output is deleted', () => rmSync(at('output'))],
  ])('runs once more after %s', async (_name, change) => {
    change();
    expect([await builds(), await builds()]).toEqual([true, false]);
  });

  it('ignores file times, specs and build output', async () => {
    utimesSync(at('lib/a.ts'), 1, 1);
    writeFileSync(at('lib/a.spec.ts'), '');
    writeFileSync(at('lib/dist/a.js'), '');
    expect(await builds()).toBe(false);
  });

  it('runs after a failed build, even if the sources changed back', async () => {
    writeFileSync(at('lib/a.ts'), 'b');
    await expect(buildIfChanged(step(), () => Promise.reject(new Error('failed')))).rejects.toThrow('failed');
    writeFileSync(at('lib/a.ts'), 'a');
    expect(await builds()).toBe(true);
  });
});
