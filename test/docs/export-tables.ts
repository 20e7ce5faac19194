import ts from 'typescript';
import { code, table } from './markdown.js';
import { sdkEntries } from './sdk-entries.js';

/**
 * Renders every value of the SDK's main and Nest entry points.
 *
 * @throws when a value has no doc comment.
 */
export function exportTables(): string {
  const { checker, exports } = sdkEntries();
  const sections = [...exports].map(([entry, symbols]) => {
    const rows = sorted(valueRows(symbols, checker));
    return `## Exports of ${code(entry)}\n\n${table(['Export', 'Purpose'], rows)}`;
  });
  return sections.join('\n');
}

/** The values, each with the first sentence of its doc comment. */
export function valueRows(symbols: readonly ts.Symbol[], checker: ts.TypeChecker): string[][] {
  return symbols
    .filter((symbol) => isValue(symbol, checker))
    .map((symbol) => {
      const comment = ts.displayPartsToString(targetOf(symbol, checker).getDocumentationComment(checker));
      if (comment === '') throw new Error(`${symbol.name} needs a doc comment`);
      const text = comment.replaceAll(/\s+/g, ' ').replaceAll(/\{@link (\S+?) ?\}/g, '`$1`');
      return [code(symbol.name), text.split(/(?<=\.) (?=[A-Z`])/)[0]];
    });
}

function isValue(symbol: ts.Symbol, checker: ts.TypeChecker): boolean {
  const isTypeOnly = symbol.declarations?.some(ts.isTypeOnlyImportOrExportDeclaration) === true;
  return !isTypeOnly && (targetOf(symbol, checker).flags & ts.SymbolFlags.Value) !== 0;
}

function targetOf(symbol: ts.Symbol, checker: ts.TypeChecker): ts.Symbol {
  return (symbol.flags & ts.SymbolFlags.Alias) === 0 ? symbol : checker.getAliasedSymbol(symbol);
}

function sorted(rows: readonly string[][]): string[][] {
  return rows.toSorted(([a], [b]) => a.localeCompare(b, 'en'));
}
