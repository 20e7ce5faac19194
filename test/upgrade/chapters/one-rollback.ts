import { expect } from 'vitest';
import { billing, expectExit, historyOf, untilApplied } from '../../e2e/cluster/shop-fixture.js';
import { centerOf } from '../../e2e/cluster/upgrade-center.js';

export const wait = 'release shop/billing --wait 100%';
export const waitAndRollBack = `${wait} --rollback-on-failure`;

/** Releases a value that fails the handler of `startInstance`, and returns its number once that runs the only rollback. */
export async function expectOneRollback(
  program: string,
  server: { readonly url: string },
  line: string,
): Promise<string> {
  const center = centerOf(server);
  const before = await historyOf(center);
  const last = before.length;
  await untilApplied(center, last);
  await center.editDraft(billing, { set: { mode: `bad-${last}` } });
  expect(await expectExit(4, program, server, line)).toContain('resize threw RangeError');
  await untilApplied(center, last + 2);
  expect(await historyOf(center)).toEqual([...before, `${last + 1}`, `${last + 2} restores ${last}`]);
  return String(last + 1);
}
