import { type DocumentFormat, type ParsedDocument } from '../formats/document.js';
import { type Objection } from '../formats/objection.js';
import { readCached, withoutExpansion } from '../formats/read-document.js';
import { type SyntaxNode } from './syntax-tree.js';
import { syntaxOfNodes } from './yaml-syntax.js';

/**
 * The positions of the values in the YAML document that was last parsed for an edit. They take more memory than the
 * values, so they are kept for only one document, and only while a caller or the parse cache has that document.
 */
let located = new WeakMap<ParsedDocument, SyntaxNode>();

/** Parses a text, and locates its values in the same pass, so that editing it needs no second one. */
export function parseLocating(format: DocumentFormat, text: string, object: Objection): ParsedDocument {
  let syntax: SyntaxNode | undefined;
  const document = readCached(format, text, object, (root) => {
    syntax = syntaxOfNodes(text.replace(/^\uFEFF/, ''), root);
  });
  if (syntax !== undefined) located = new WeakMap([[document, syntax]]);
  return document;
}

/** Like `parseStored`. With a parse cache, call it first for a text that you will read and then edit. */
export function parseForEdit(format: DocumentFormat, text: string, onWarning?: () => void): ParsedDocument {
  return parseLocating(
    format,
    text,
    withoutExpansion(() => onWarning?.()),
  );
}

/** Undefined unless {@link parseLocating} has parsed this document last. */
export function knownSyntax(document: ParsedDocument): SyntaxNode | undefined {
  return located.get(document);
}
