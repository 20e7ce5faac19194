import { expect, it } from 'vitest';
import { loginProblem } from './center-command.js';

it.each(['0.0.0.0', '[::]', '192.0.2.1', '127.example.com'])('needs --login or --no-login on %s', (host) => {
  expect(loginProblem(host, undefined)).toMatch(/add --login .* or --no-login/);
  expect(loginProblem(host, true)).toBeUndefined();
  expect(loginProblem(host, false)).toBeUndefined();
});

it.each(['127.0.0.1', 'localhost', '[::1]'])('needs neither flag on %s', (host) => {
  expect(loginProblem(host, undefined)).toBeUndefined();
});
