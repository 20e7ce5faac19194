import { readdirSync, readFileSync } from 'node:fs';
import { join, posix } from 'node:path';
import { type ParserOptions } from 'prettier';
import { parsers } from 'prettier/plugins/markdown';
import { repositoryRoot } from '../members/member-process.js';

/** The fields of a Markdown syntax tree that the documentation tests use. */
export interface MarkdownNode {
  readonly type: string;
  readonly value?: string;
  readonly url?: string;
  readonly lang?: string | null;
  readonly meta?: string | null;
  readonly position?: { readonly start: { readonly line: number } };
  readonly children?: readonly MarkdownNode[];
}

/** Lists the Markdown files of a folder and its subfolders, without installed and built ones. */
export function pagesIn(folder: string): string[] {
  return readdirSync(join(repositoryRoot, folder), { withFileTypes: true }).flatMap((entry) => {
    const path = posix.join(folder, entry.name);
    if (!entry.isDirectory()) return path.endsWith('.md') ? [path] : [];
    return /^(\..*|node_modules|dist|.*\.etcd)$/.test(entry.name) ? [] : pagesIn(path);
  });
}

/** The pages that users read. */
export function manualPages(): string[] {
  return ['README.md', 'README.zh-CN.md', ...pagesIn('docs')];
}

export function readPage(path: string): string {
  return readFileSync(join(repositoryRoot, path), 'utf8');
}

/** Returns the text under a second-level heading, including its subsections. */
export function readSection(path: string, heading: string): string {
  const sections = readPage(path).split('\n## ');
  const section = sections.find((text) => text.startsWith(`${heading}\n`));
  if (section === undefined) throw new Error(`${path} has no section "${heading}"`);
  return section;
}

/** Returns all nodes of a page in document order. */
export async function parseMarkdown(text: string): Promise<MarkdownNode[]> {
  return flatten((await parsers.markdown.parse(text, {} as ParserOptions)) as MarkdownNode);
}

export function textOf(node: MarkdownNode): string {
  return node.value ?? (node.children ?? []).map(textOf).join('');
}

export async function codeBlocks(path: string, heading?: string): Promise<MarkdownNode[]> {
  const text = heading === undefined ? readPage(path) : readSection(path, heading);
  return (await parseMarkdown(text)).filter(({ type }) => type === 'code');
}

/** Returns the first code block of a page that contains the text. */
export async function codeWith(path: string, text: string): Promise<string> {
  const code = (await codeBlocks(path)).map(textOf).find((block) => block.includes(text));
  if (code === undefined) throw new Error(`${path} has no code block with "${text}"`);
  return code;
}

/** Replaces parts of a sample. A missing part is an error, because the sample would use the page's own addresses. */
export function adapted(sample: string, replacements: Readonly<Record<string, string>>): string {
  return Object.entries(replacements).reduce((text, [from, to]) => {
    if (!text.includes(from)) throw new Error(`the sample has no "${from}":\n${sample}`);
    return text.replaceAll(from, () => to);
  }, sample);
}

function flatten(node: MarkdownNode): MarkdownNode[] {
  return [node, ...(node.children ?? []).flatMap(flatten)];
}

/** Renders a table. A pipe would end its cell, even inside a code span. */
export function table(headings: readonly string[], rows: readonly (readonly string[])[]): string {
  return [headings, headings.map(() => '---'), ...rows]
    .map((cells) => `|${cells.map((cell) => cell.replaceAll('|', '\\|')).join('|')}|\n`)
    .join('');
}

export function code(text: string): string {
  return text === '' ? '' : `\`${text}\``;
}

export function anchorOf(heading: string): string {
  return heading
    .toLowerCase()
    .replaceAll(/[^\p{L}\p{N} _-]/gu, '')
    .replaceAll(' ', '-');
}

/** Splits a shell sample into its commands. */
export function shellLines(sample: string): string[] {
  return sample.trim().split(/(?: &&)?\n */);
}
