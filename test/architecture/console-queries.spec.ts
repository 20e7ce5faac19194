import ts from 'typescript';
import { describe, expect, it } from 'vitest';
import { queryViolations } from './console-queries.js';
import { readConsoleSources } from './source-tree.js';

describe("the console's queries", () => {
  it('declare their events or their interval, or that they are snapshots', () => {
    const files = readConsoleSources().filter(({ isSpec }) => !isSpec);
    expect(files.filter(({ text }) => text.includes('queryFn')).length).toBeGreaterThan(10);
    expect(queryViolations(files)).toEqual([]);
  });

  it.each([
    ['declares nothing', 'useQuery({ queryKey, queryFn: () => center().apps() })'],
    ['declares nothing', 'const page = <List query={{ queryKey, queryFn, ...others }} />'],
    ['declares nothing', 'infiniteQueryOptions({ queryKey, queryFn() {} })'],
    ['refetchInterval bypasses', 'useQuery({ ...read.appTokens(), refetchInterval: false })'],
    ['double click', "import { useMutation as useChange } from '@tanstack/react-query'"],
  ])('are checked for a planted fault: %s in %s', (fault, text) => {
    const path = 'planted.tsx';
    const ast = ts.createSourceFile(path, text, ts.ScriptTarget.ES2023, true);
    expect(queryViolations([{ path, ast }])).toEqual([expect.stringContaining(fault)]);
  });
});
