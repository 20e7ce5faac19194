import { describe, expect, it } from 'vitest';
import { layerViolations } from './console-layers.js';
import { readConsoleSources } from './source-tree.js';

const file = (path: string, ...imports: string[]) => ({
  path: `apps/console/src/${path}`,
  imports: imports.map((imported) => `apps/console/src/${imported}`),
});

describe("the console's layers", () => {
  it('import only downward, and form no cycle between folders', () => {
    const files = readConsoleSources().filter(({ isSpec }) => !isSpec);
    expect(files.map(({ path }) => path)).toContain('apps/console/src/router.tsx');
    expect(layerViolations(files)).toEqual([]);
  });

  it.each([
    ['higher layer', [file('features/a/a.tsx', 'pages/b/b.ts')]],
    ['higher layer', [file('pages/a/a.tsx', 'router.ts')]],
    ['higher layer', [file('data/a.ts', 'parts/b.ts')]],
    ['another page', [file('pages/a/a.tsx', 'pages/b/b.ts')]],
    ['in no layer', [file('other/a.ts')]],
    [
      'cycle',
      [
        file('features/a/one.ts', 'features/b/one.ts'),
        file('features/b/two.ts', 'features/c/one.ts'),
        file('features/c/two.ts', 'features/a/two.ts'),
      ],
    ],
  ])('are checked for a planted fault: %s', (fault, files) => {
    expect(layerViolations(files)[0]).toContain(fault);
  });
});
