// Disables each AsyncLocalStorage after the spec that used it. On Node 20, an enabled one slows down every promise
// of the worker's later specs. Its next `run` enables it again.
import { AsyncLocalStorage } from 'node:async_hooks';
import { afterAll } from 'vitest';

const { prototype } = AsyncLocalStorage;
const { run } = prototype;
const used = new Set<AsyncLocalStorage<unknown>>();

prototype.run = function (this: AsyncLocalStorage<unknown>, ...args: unknown[]): unknown {
  used.add(this);
  return Reflect.apply(run, this, args);
};

afterAll(() => {
  prototype.run = run;
  for (const storage of used) storage.disable();
});
