import { readFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import ts from 'typescript';
import { repositoryRoot } from '../members/member-process.js';
import { programOf } from './response-schemas.js';

export interface PublishedComment {
  /** The declaration's name, after that of its class or interface: `Locks.mutex`. Empty for a union member. */
  readonly name: string;
  /** The file and line, from the repository root. */
  readonly location: string;
  /** The comment without its delimiters and leading asterisks. */
  readonly text: string;
  /** The tags as an editor's hover receives them. */
  readonly tags: readonly ts.JSDocTag[];
}

const client = join(repositoryRoot, 'libs/client');

/** The source files of the SDK's public entry points. */
export function publicEntryFiles(): string[] {
  const { exports } = JSON.parse(readFileSync(join(client, 'package.json'), 'utf8')) as {
    exports: Record<string, { 'conclave-source': string }>;
  };
  return Object.entries(exports)
    .filter(([name]) => name !== './internal')
    .map(([, target]) => join(client, target['conclave-source']));
}

/** The doc comments of everything that these files export, and of every type that their signatures reach. */
export function publishedComments(entryFiles: readonly string[]): PublishedComment[] {
  const program = programOf(entryFiles);
  const checker = program.getTypeChecker();
  const declarations = new Set<ts.Node>();
  const comments: PublishedComment[] = [];

  const reach = (symbol: ts.Symbol | undefined): void => {
    const isAlias = symbol !== undefined && (symbol.flags & ts.SymbolFlags.Alias) !== 0;
    for (const node of (isAlias ? checker.getAliasedSymbol(symbol) : symbol)?.declarations ?? []) {
      if (ts.isSourceFile(node) || program.isSourceFileDefaultLibrary(node.getSourceFile())) continue;
      if (!node.getSourceFile().fileName.includes('/generated/')) declarations.add(node);
    }
  };
  const visit = (node: ts.Node): void => {
    if (isHidden(node)) return;
    const doc = ts.getJSDocCommentsAndTags(node).findLast(ts.isJSDoc);
    if (doc?.parent === (ts.isVariableDeclaration(node) ? node.parent.parent : node)) {
      comments.push(commentOf(node, doc));
    }
    if (ts.isUnionTypeNode(node)) comments.push(...memberCommentsOf(node));
    if (ts.isTypeReferenceNode(node)) reach(checker.getSymbolAtLocation(node.typeName));
    if (ts.isExpressionWithTypeArguments(node)) reach(checker.getSymbolAtLocation(node.expression));
    if (ts.isTypeQueryNode(node)) reach(checker.getSymbolAtLocation(node.exprName));
    ts.forEachChild(node, visit);
  };

  for (const file of entryFiles) {
    const entry = checker.getSymbolAtLocation(program.getSourceFile(file)!);
    if (entry !== undefined) checker.getExportsOfModule(entry).forEach(reach);
  }
  // The set grows during the loop.
  for (const declaration of declarations) visit(declaration);
  return comments;
}

/** Declaration files omit function bodies, and the types of private members. */
function isHidden(node: ts.Node): boolean {
  if (ts.isBlock(node)) return true;
  return ts.isClassElement(node) && (ts.getCombinedModifierFlags(node) & ts.ModifierFlags.Private) !== 0;
}

function commentOf(node: ts.Node, doc: ts.JSDoc): PublishedComment {
  const owner = ts.isClassElement(node) || ts.isTypeElement(node) ? [node.parent] : [];
  const names = [...owner, node].flatMap((each) => (each as ts.NamedDeclaration).name?.getText() ?? []);
  return { ...commentAt(node.getSourceFile(), doc), name: names.join('.'), tags: doc.tags ?? [] };
}

/** The compiler attaches a comment before a union's `|` to no node, but copies it into the declaration file. */
function memberCommentsOf(union: ts.UnionTypeNode): PublishedComment[] {
  const file = union.getSourceFile();
  return [union.pos, ...union.types.slice(0, -1).map(({ end }) => end)]
    .flatMap((position) => ts.getLeadingCommentRanges(file.text, position) ?? [])
    .filter(({ pos }) => file.text.startsWith('/**', pos))
    .map((range) => commentAt(file, range));
}

function commentAt(file: ts.SourceFile, { pos, end }: ts.ReadonlyTextRange): PublishedComment {
  return {
    name: '',
    location: `${relative(repositoryRoot, file.fileName)}:${file.getLineAndCharacterOfPosition(pos).line + 1}`,
    text: file.text.slice(pos + '/**'.length, end - '*/'.length).replaceAll(/^ *\* ?/gm, ''),
    tags: [],
  };
}
