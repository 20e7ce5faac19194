import { type KeyRight } from '@conclave/center-api';

/** `shop/…` for all keys that begin with `shop/`. */
export function keyText({ key, isPrefix }: Pick<KeyRight, 'key' | 'isPrefix'>): string {
  return isPrefix ? `${key}…` : key;
}

export function isSameRight(a: KeyRight, b: KeyRight): boolean {
  return a.key === b.key && a.isPrefix === b.isPrefix && a.access === b.access;
}
