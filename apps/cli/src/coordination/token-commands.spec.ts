import { type AppToken } from '@conclave/center-api';
import { expect, it } from 'vitest';
import { type ConfigSession } from '../config/base/session.js';
import { listTokens } from './token-commands.js';

it.each<[Pick<AppToken, 'clients' | 'isUsageUnknown'>, string]>([
  [{ clients: 0 }, '0'],
  [{ clients: 2 }, '2'],
  [{ clients: 0, isUsageUnknown: true }, 'unknown'],
  [{ clients: 2, isUsageUnknown: true }, '2+'],
])('lists the clients of a token with %j as %s', async (usage, expected) => {
  let printed: readonly string[] = [];
  const token: AppToken = { name: 'token', app: 'shop', env: 'prod', rights: [], ...usage };
  const session = {
    center: { appTokens: () => Promise.resolve([token]) },
    show: (_: unknown, lines: () => string[]) => (printed = lines()),
  } as unknown as ConfigSession;
  await listTokens(session);
  expect(printed.at(-1)?.split(/ +/)).toEqual(['token', 'shop', 'prod', expected, 'current']);
});
