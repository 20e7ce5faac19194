import { onTestFinished, vi } from 'vitest';

/** Stands in for the HTTP service that a guide's samples call, until the test ends. Returns the requests so far. */
export function stubService(respond: (request: Request) => Response | Promise<Response>): readonly Request[] {
  const requests: Request[] = [];
  const stub = vi.spyOn(globalThis, 'fetch').mockImplementation(async (input, options) => {
    const request = new Request(input, options);
    requests.push(request);
    return respond(request);
  });
  onTestFinished(() => stub.mockRestore());
  return requests;
}
