import { expect, it } from 'vitest';
import { decryptPassword, encryptPassword } from './session-password.js';

it('decrypts a password only with its session ID', () => {
  const encrypted = encryptPassword(' 密码 "x" ', 'one');
  expect(decryptPassword(encrypted, 'one')).toBe(' 密码 "x" ');
  expect(decryptPassword(encrypted, 'two')).toBeUndefined();
  expect(decryptPassword(encrypted.slice(4), 'one')).toBeUndefined();
  expect(decryptPassword('', 'one')).toBeUndefined();
});

it('hides the length of a password', () => {
  expect(encryptPassword('x', 'one')).toHaveLength(encryptPassword('x'.repeat(72), 'one').length);
});
