import { CenterClient } from '@conclave/center-api';
import { expect, it } from 'vitest';
import { errorLines, exitCodeOf } from './failures.js';

it.each([200, 400, 404, 502])(
  'fails with a next step when another server responds with %i',
  async (status) => {
    const fetch = (): Promise<Response> => Promise.resolve(new Response('<html>', { status }));
    const error = await new CenterClient({ url: 'http://127.0.0.1:1', fetch })
      .envs()
      .catch((caught: unknown) => caught);
    expect(exitCodeOf(error)).toBe(1);
    expect(errorLines(error).join('\n')).toMatch(/not from a config center.*--center/s);
  },
);
