// Fails a quick test whose virtual clock runs while real I/O is in progress. README.md has an example.
import { afterAll, afterEach, beforeAll, beforeEach } from 'vitest';
import { guard } from './install.js';

function rejectOverlap(): void {
  const overlap = guard?.takeOverlap();
  if (overlap !== undefined) throw overlap;
}

beforeAll(() => guard?.finishPending());
beforeEach(() => guard?.finishPending());
afterEach(rejectOverlap);
afterAll(rejectOverlap);
