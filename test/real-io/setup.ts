// Fails a quick test whose virtual clock runs while real I/O is in progress. test/README.md has an example.
import { afterAll, afterEach, beforeEach } from 'vitest';
import { guard } from './install.js';

function rejectOverlap(): void {
  const overlap = guard?.takeOverlap();
  if (overlap !== undefined) throw overlap;
}

beforeEach(() => guard?.forgetPending());
afterEach(rejectOverlap);
afterAll(rejectOverlap);
