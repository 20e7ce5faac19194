import { expect, it } from 'vitest';
import { runSeeds } from './run-seeds.js';

const first = Number(process.env['CONCLAVE_SEED'] ?? 1);
const count = process.env['CONCLAVE_FULL'] === '1' ? 2_000 : 40;

it(`changes only what each command names, in ${count} seeds`, { timeout: count * 3_000 }, async () => {
  const failures = await runSeeds(first, count);
  const seedsByKind: Record<string, number[]> = {};
  for (const { kind, seed } of failures) (seedsByKind[kind] ??= []).push(seed);
  expect(seedsByKind, failures[0]?.report).toEqual({});
});

it('keeps the conflict at a deleted dotted key when a user resolves the one at its prefix', async () => {
  expect(await runSeeds(42_055, 1)).toEqual([]);
});

it('keeps the conflict at a dotted key when a user takes the deletion of its prefix', async () => {
  expect(await runSeeds(632, 1)).toEqual([]);
});

it('lets a map follow its anchor when a user takes the released value of that anchor', async () => {
  expect(await runSeeds(114, 1)).toEqual([]);
});

it('notices a center that hides conflicts, with a fixed seed', async () => {
  const failures = await runSeeds(21, 20, ({ center: { drafts } }) => {
    const read = drafts.read.bind(drafts);
    drafts.read = async (...request) => {
      const state = await read(...request);
      return { ...state, draft: state.draft && { ...state.draft, conflicts: [] } };
    };
  });
  expect(failures.map(({ kind }) => kind)).toContain('merge/undone-value-stays');
});
