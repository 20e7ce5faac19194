import { existsSync } from 'node:fs';
import { join, posix } from 'node:path';
import { expect, it } from 'vitest';
import { repositoryRoot } from '../members/member-process.js';
import {
  anchorOf,
  manualPages,
  type MarkdownNode,
  pagesIn,
  parseMarkdown,
  readPage,
  textOf,
} from './markdown.js';

/** Several tests read every page, and parsing is the slow part. */
const parsedPages = new Map<string, Promise<MarkdownNode[]>>();

function nodesOf(text: string): Promise<MarkdownNode[]> {
  if (!parsedPages.has(text)) parsedPages.set(text, parseMarkdown(text));
  return parsedPages.get(text)!;
}

/** The anchors that GitHub derives from the headings of a page. */
async function anchorsAt(path: string): Promise<string[]> {
  const headings = (await nodesOf(readPage(path))).filter(({ type }) => type === 'heading');
  return headings.map(textOf).map(anchorOf);
}

async function relativeLinksIn(text: string): Promise<string[]> {
  return (await nodesOf(text)).flatMap(({ url }) => (url === undefined || /^[a-z]+:/.test(url) ? [] : [url]));
}

async function brokenLinks(page: string, text: string): Promise<string[]> {
  const broken: string[] = [];
  for (const url of await relativeLinksIn(text)) {
    const [file = '', anchor] = decodeURI(url).split('#');
    const target = file === '' ? page : posix.join(posix.dirname(page), file);
    const resolves =
      existsSync(join(repositoryRoot, target)) &&
      (anchor === undefined || (await anchorsAt(target)).includes(anchor));
    if (!resolves) broken.push(`${page}: ${url}`);
  }
  return broken;
}

async function linksToTests(page: string, text: string): Promise<string[]> {
  return (await relativeLinksIn(text))
    .filter((url) => /(^|\/)test(data)?([/#]|$)|\.spec\.tsx?/.test(url))
    .map((url) => `${page}: ${url}`);
}

/** A link to a folder counts too, because GitHub shows the folder's README. */
async function linksToSourceReadmes(page: string, text: string): Promise<string[]> {
  return (await relativeLinksIn(text))
    .filter((url) => {
      const target = posix.join(posix.dirname(page), url.split('#')[0]!);
      const readme = target.endsWith('README.md') ? target : posix.join(target, 'README.md');
      return !/^(README\.md$|docs\/)/.test(readme) && existsSync(join(repositoryRoot, readme));
    })
    .map((url) => `${page}: ${url}`);
}

it('resolves every relative link and anchor', async () => {
  const broken = await Promise.all(pagesIn('').map((page) => brokenLinks(page, readPage(page))));
  expect(broken.flat()).toEqual([]);
});

it('lists every page of the manual in its index', () => {
  const index = readPage('docs/README.md');
  const pages = pagesIn('docs').map((page) => posix.relative('docs', page));
  expect(pages.filter((page) => page !== 'README.md' && !index.includes(`(${page})`))).toEqual([]);
});

it('has no link from the manual to a test', async () => {
  const links = await Promise.all(manualPages().map((page) => linksToTests(page, readPage(page))));
  expect(links.flat()).toEqual([]);
});

it('has no link from the manual to the README of a source folder', async () => {
  const links = await Promise.all(pagesIn('docs').map((page) => linksToSourceReadmes(page, readPage(page))));
  expect(links.flat()).toEqual([]);
});

it('finds links to the README of a source folder', async () => {
  const allowed = '[a](README.md) [b](../README.md#limits) [c](../docker/compose.yaml) [d](#e)';
  const text = `${allowed} [f](../docker/README.md#tests) [g](../libs/client)`;
  expect(await linksToSourceReadmes('docs/page.md', text)).toEqual([
    'docs/page.md: ../docker/README.md#tests',
    'docs/page.md: ../libs/client',
  ]);
});

it('finds links to a test folder and a spec', async () => {
  const text = '[a](guides/testing.md) [b](../test) [c](../test/README.md#keys) [d](../libs/a.spec.ts)';
  expect(await linksToTests('docs/page.md', text)).toEqual([
    'docs/page.md: ../test',
    'docs/page.md: ../test/README.md#keys',
    'docs/page.md: ../libs/a.spec.ts',
  ]);
});

it('finds a missing page, anchor and image', async () => {
  const text = '[a](../README.md#limits) [b](none.md) [c](../README.md#none) ![d](none.png)';
  expect(await brokenLinks('docs/page.md', text)).toEqual([
    'docs/page.md: none.md',
    'docs/page.md: ../README.md#none',
    'docs/page.md: none.png',
  ]);
});
