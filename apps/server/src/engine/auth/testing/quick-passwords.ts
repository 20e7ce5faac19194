import { costOf, type Passwords } from '../../platform/passwords.js';
import { sha256 } from '../../platform/sha256.js';

/** Has the form and the length of a bcrypt hash. */
function hashOf(password: string, cost: number = 10): string {
  return `$2b$${String(cost).padStart(2, '0')}$${sha256(password).toString('hex').slice(0, 53)}`;
}

/** Hashes passwords at once, for tests in which their hashes protect nothing. */
export const quickPasswords: Passwords = {
  hash: (password, cost) => Promise.resolve(hashOf(password, cost)),
  matches: (password, hash) => Promise.resolve(hashOf(password, costOf(hash)) === hash),
};
