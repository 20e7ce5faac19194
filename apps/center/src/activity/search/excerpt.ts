/** The length of the text before the match. */
const lead = 40;
const length = 200;

/** Shortens a text to one line, around the first of these words. White space is replaced by single blanks. */
export function excerpt(text: string, words: readonly string[]): string {
  const folded = text.toLowerCase();
  const found = words.map((word) => folded.indexOf(word)).filter((at) => at >= 0);
  const start = text.length <= length ? 0 : Math.max(0, Math.min(...found, text.length) - lead);
  const cut = text.slice(start, start + length).replace(/\s+/g, ' ');
  return `${start > 0 ? '…' : ''}${cut}${start + length < text.length ? '…' : ''}`;
}
