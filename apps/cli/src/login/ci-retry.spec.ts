import { CenterClient } from '@conclave/center-api';
import { expect, it } from 'vitest';
import { withCiRetries } from './ci-retry.js';

it.each([
  [503, '{"code":"unavailable","message":"no quorum"}', 30_000],
  [503, '<html>', 30_000],
  [200, '<html>', 0],
  [401, '{"code":"login-needed","message":"no rule"}', 0],
])('gives up on HTTP %i with %s after %i ms', async (status, body, expectedMs) => {
  let waitedMs = 0;
  const terminal = { tell: () => undefined, wait: (ms: number) => Promise.resolve(void (waitedMs += ms)) };
  const { sessions } = new CenterClient({
    url: '',
    fetch: () => Promise.resolve(new Response(body, { status })),
  });
  await expect(withCiRetries(terminal, () => sessions.logInPipeline({ idToken: '' }))).rejects.toHaveProperty(
    'code',
  );
  expect(waitedMs).toBe(expectedMs);
});
