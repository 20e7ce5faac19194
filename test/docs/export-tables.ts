import ts from 'typescript';
import { code, table } from './markdown.js';
import { deprecationOf, sdkEntries } from './sdk-entries.js';

/**
 * Renders every value of the SDK's main and Nest entry points, and everything deprecated in them.
 *
 * @throws when a value has neither a doc comment nor a `@deprecated` tag.
 */
export function exportTables(): string {
  const { checker, exports } = sdkEntries();
  const sections = [...exports].map(([entry, symbols]) => {
    const rows = sorted(valueRows(symbols, checker));
    return `## Exports of ${code(entry)}\n\n${table(['Export', 'Purpose'], rows)}`;
  });
  const deprecated = [...exports.values()].flat().flatMap((symbol) => deprecatedRows(symbol, checker));
  return [...sections, `## Deprecated\n\n${table(['Name', 'Note'], sorted(deprecated))}`].join('\n');
}

/** The values that are not deprecated, each with the first sentence of its doc comment. */
export function valueRows(symbols: readonly ts.Symbol[], checker: ts.TypeChecker): string[][] {
  return symbols
    .filter((symbol) => isValue(symbol, checker))
    .filter((symbol) => (deprecationOf(symbol) ?? deprecationOf(targetOf(symbol, checker))) === undefined)
    .map((symbol) => {
      const comment = ts.displayPartsToString(targetOf(symbol, checker).getDocumentationComment(checker));
      if (comment === '') throw new Error(`${symbol.name} needs a doc comment or a @deprecated tag`);
      const text = comment.replaceAll(/\s+/g, ' ').replaceAll(/\{@link (\S+?) ?\}/g, '`$1`');
      return [code(symbol.name), text.split(/(?<=\.) (?=[A-Z`])/)[0]];
    });
}

/** An inherited member is listed only with the type that declares it. */
function deprecatedRows(symbol: ts.Symbol, checker: ts.TypeChecker): string[][] {
  const target = targetOf(symbol, checker);
  const own = deprecationOf(symbol) ?? deprecationOf(target);
  if (own !== undefined) return [[code(symbol.name), own]];
  return [...(target.members?.values() ?? [])].flatMap((member) => {
    const note = deprecationOf(member);
    return note === undefined ? [] : [[code(`${symbol.name}.${member.name}`), note]];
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
