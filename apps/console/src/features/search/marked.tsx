import { piecesOf } from '../../parts/matching.js';

/** Shows a text with the searched words highlighted. */
export function Marked({ text, words }: { readonly text: string; readonly words: readonly string[] }) {
  return piecesOf(text, words).map((piece, at) => (at % 2 === 1 ? <mark key={at}>{piece}</mark> : piece));
}
