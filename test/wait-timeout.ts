// Vitest has no setting for the default timeout of `vi.waitFor`, and its one second expires on a busy machine.
import { afterAll, vi } from 'vitest';

const { waitFor } = vi;

vi.waitFor = (callback, options) =>
  waitFor(callback, typeof options === 'number' ? options : { timeout: 30_000, ...options });

// This setup file runs again for the next spec of the same worker.
afterAll(() => {
  vi.waitFor = waitFor;
});
