// Disables each AsyncLocalStorage after the test that used it. On Node 20, an enabled one slows down every promise,
// and doubles the start time of a test center. Its next `run` enables it again.
import { AsyncLocalStorage } from 'node:async_hooks';
import { afterAll, beforeEach, type RunnerTestSuite, TestRunner } from 'vitest';

const { prototype } = AsyncLocalStorage;
const { run } = prototype;
const used = new Set<AsyncLocalStorage<unknown>>();

prototype.run = function (this: AsyncLocalStorage<unknown>, ...args: unknown[]): unknown {
  used.add(this);
  return Reflect.apply(run, this, args);
};

function hasSharedFixture(suite: RunnerTestSuite): boolean {
  if (TestRunner.getSuiteHooks(suite).beforeAll.length > 0) return true;
  return suite !== suite.file && hasSharedFixture(suite.suite ?? suite.file);
}

function disableAll(): void {
  for (const storage of used) storage.disable();
  used.clear();
}

// What `beforeAll` or a concurrent test has started may still need its context.
beforeEach(({ task }) => {
  if (!task.concurrent && !hasSharedFixture(task.suite ?? task.file)) disableAll();
});

afterAll(() => {
  prototype.run = run;
  disableAll();
});
