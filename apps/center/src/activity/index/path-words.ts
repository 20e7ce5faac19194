/** How an indexed path spells a dot within a key. */
export const escapedDot = '\\.';

/** True when a name contains every word, with or without the escapes of its dots. */
export function hasWords(name: string, words: readonly string[]): boolean {
  return words.every((word) => name.includes(word) || unescapedDots(name).includes(word));
}

export function unescapedDots(name: string): string {
  return name.replaceAll(escapedDot, '.');
}
