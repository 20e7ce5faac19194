import { expect, it } from 'vitest';
import { exposureWarning } from './center-command.js';

it.each(['0.0.0.0', '[::]', '192.0.2.1', '127.example.com'])(
  'warns about %s only without --login',
  (host) => {
    expect(exposureWarning(host, false)).toContain('add --login');
    expect(exposureWarning(host, true)).toBeUndefined();
  },
);

it.each(['127.0.0.1', 'localhost', '[::1]'])('does not warn about %s', (host) => {
  expect(exposureWarning(host, false)).toBeUndefined();
});
