import { type SyntaxEntry, type SyntaxNode } from './syntax-tree.js';

/** Locates all values of a valid JSON text. */
export function jsonSyntax(text: string): SyntaxNode {
  const tokens = /[{}[\],]|"(?:[^"\\]|\\.)*"|[^\s{}[\],:"]+/g;
  const next = (): RegExpExecArray => tokens.exec(text)!;
  const read = (first: RegExpExecArray): SyntaxNode => {
    const kind = first[0] === '{' ? 'map' : first[0] === '[' ? 'list' : 'atom';
    const entries: SyntaxEntry[] = [];
    let token = kind === 'atom' ? undefined : next();
    while (token !== undefined && token[0] !== '}' && token[0] !== ']') {
      const key = kind === 'map' ? (JSON.parse(token[0]) as string) : String(entries.length);
      const node = read(kind === 'map' ? next() : token);
      const following = next();
      const comma = following[0] === ',' ? following.index : undefined;
      entries.push({ key, node, start: token.index, end: node.end, comma });
      token = comma === undefined ? following : next();
    }
    return { kind, entries, start: first.index, end: tokens.lastIndex };
  };
  return read(next());
}
