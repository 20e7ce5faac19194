import { expect, it } from 'vitest';
import { checkNodeVersion } from './node-version.js';

it('rejects an older Node.js, and names the version to install', () => {
  expect(() => checkNodeVersion('24.16.0')).toThrow('needs Node.js 26 or later, and this is 24.16.0');
  expect(() => checkNodeVersion('26.0.0')).not.toThrow();
  expect(() => checkNodeVersion('100.0.0')).not.toThrow();
});
