import { beforeEach, expect, it } from 'vitest';
import { guessesPerAddress, guessesPerUser, LoginThrottle } from './login-throttle.js';

let now: number;
let throttle: LoginThrottle;
beforeEach(() => {
  now = 0;
  throttle = new LoginThrottle(() => now);
});

it('limits the guesses for one user from one address, for a minute', () => {
  for (let at = 0; at < guessesPerUser; at += 1) throttle.begin('a', 'ann', `${at}`);
  expect(() => throttle.begin('a', 'ann', 'next')).toThrow('too many failed logins');
  throttle.begin('a', 'bob', 'other user');
  throttle.begin('b', 'ann', 'other address');
  now = 60_000;
  throttle.begin('a', 'ann', 'next');
});

it('limits the guesses for all users from one address', () => {
  for (let at = 0; at < guessesPerAddress; at += 1) throttle.begin('a', `user ${at}`, `${at}`);
  expect(() => throttle.begin('a', 'ann', 'next')).toThrow('too many failed logins');
});

it('counts neither correct passwords nor repetitions', () => {
  for (let at = 0; at <= guessesPerAddress; at += 1) {
    throttle.begin('a', 'ann', 'outdated');
    throttle.begin('a', 'ann', `${at}`);
    throttle.forget('a', `${at}`);
  }
  expect(() => throttle.begin('a', 'ann', 'next')).not.toThrow();
});
