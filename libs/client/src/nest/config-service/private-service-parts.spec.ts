import { expect, it } from 'vitest';
import { requireVariableParts } from './private-service-parts.js';

// Earlier applications of the process have saved the real `get`, so a spy on ConfigService itself would have no effect.
it("live variables accept a ConfigService whose get is a test's mock", () => {
  class MockedService {
    get(): number {
      return 9;
    }
  }
  expect(() => requireVariableParts(MockedService)).not.toThrow();
});
