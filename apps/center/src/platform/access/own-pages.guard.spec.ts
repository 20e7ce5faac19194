import { type ExecutionContext } from '@nestjs/common';
import { expect, it } from 'vitest';
import { isCrossOrigin, OwnPagesGuard } from './own-pages.guard.js';

const upstream = '127.0.0.1:2379';

it.each([
  // Origin, Host, Sec-Fetch-Site, and what is accepted.
  ['http://other.test:81', 'other.test:81', undefined, 'all'],
  ['https://other.test', upstream, 'same-origin', 'all'],
  ['http://other.test:81', 'other.test', undefined, 'no WebSocket'],
  ['http://config.test:81', upstream, undefined, 'no WebSocket'],
  ['http://[fd00::1]:81', upstream, undefined, 'no WebSocket'],
  ['http://other.test', upstream, undefined, 'nothing'],
  ['http://config.test.other.test', upstream, undefined, 'nothing'],
  ['http://config.test:81', 'config.test:82', undefined, 'nothing'],
  ['https://config.test:81', 'config.test', 'same-site', 'nothing'],
  ['https://config.test', upstream, 'cross-site', 'nothing'],
  ['null', upstream, 'same-origin', 'nothing'],
  ['null', undefined, undefined, 'nothing'],
])('Origin %s with Host %s and Sec-Fetch-Site %s: %s', (origin, host, site, accepted) => {
  const headers = { origin, host, 'sec-fetch-site': site };
  const request = { method: 'GET', headers };
  const context = { switchToHttp: () => ({ getRequest: () => request }) } as unknown as ExecutionContext;
  const check = (): boolean => new OwnPagesGuard(['Config.test', 'fd00::1', '*']).canActivate(context);
  if (accepted === 'nothing') expect(check).toThrow(/cross-origin request .* denied.*--host-whitelist/);
  else expect(check()).toBe(true);
  expect(isCrossOrigin(headers)).toBe(accepted !== 'all');
});
