import { createHash } from 'node:crypto';
import { appendFileSync } from 'node:fs';

/** Every validator accepts only this password. */
export const accepted = 'first-Hj3n8Rc5';

/**
 * The message of a validator that quotes its value. It also records the start of the value's hash, so that the test
 * knows which validators have really received the secret.
 */
export function quote(kind: string, value: unknown): string {
  appendFileSync(process.env['QUOTES_FILE']!, `${process.env['QUOTES_ROLE']} ${kind} ${digestOf(value)}\n`);
  return `${kind} rejects ${String(value)}`;
}

export function digestOf(value: unknown): string {
  return createHash('sha256').update(String(value)).digest('hex').slice(0, 8);
}

export function check(kind: string, value: unknown): void {
  if (value !== accepted) throw new Error(quote(kind, value));
}
