// Sets the default timeout of `vi.waitFor`, for which Vitest has no setting, and counts the polls that have not passed.
// A test that times out during a poll reports only the timeout, and scripts/test-retry.mjs must not repeat it.
import { afterAll, chai, expect, TestRunner, vi } from 'vitest';

const { waitFor, waitUntil } = vi;
const { poll } = expect;
const meta = Object.assign(TestRunner.getCurrentSuite().file.meta, { unmetPolls: 0 });

/** Returns the function to call when the poll passes. That is too late once its test has timed out. */
function beginPoll(): () => void {
  const signal = TestRunner.getCurrentTest()?.context.signal;
  meta.unmetPolls++;
  return () => {
    if (signal?.aborted !== true) meta.unmetPolls--;
  };
}

async function counted<T>(polling: Promise<T>): Promise<T> {
  const pass = beginPoll();
  const result = await polling;
  pass();
  return result;
}

vi.waitFor = (callback, options) =>
  counted(waitFor(callback, typeof options === 'number' ? options : { timeout: 30_000, ...options }));

vi.waitUntil = (callback, options) => counted(waitUntil(callback, options));

expect.poll = (actual, options) => {
  const assertion = poll(actual, options);
  const pass = beginPoll();
  // This flag is internal to Vitest. scripts/test-retry.system.spec.ts fails if it stops working.
  chai.util.flag(assertion, '_poll.onSettled', ({ status }: { status: string }) => {
    if (status === 'pass') pass();
  });
  return assertion;
};

// This setup file runs again for the next spec of the same worker.
afterAll(() => {
  Object.assign(vi, { waitFor, waitUntil });
  expect.poll = poll;
});
