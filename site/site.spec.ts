// Covers the modules that need none of this folder's dependencies. The `site` stage of CI builds the site itself.
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { deadLinksIn } from './dead-links.mjs';
import { sidebarOf, siteLinkOf, sourceUrlOf } from './pages.mjs';

it('finds links to a missing page, anchor and image, and links that omit the base', () => {
  const folder = mkdtempSync(join(tmpdir(), 'conclave-site-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const links = (...urls: string[]): string => urls.map((url) => `<a class="x" href="${url}">`).join('');
  const alive = links('/base/', 'sdk/a.html#%E9%94%81', '#top', 'https://example.com/none');
  const files = {
    'index.html': `<h1 id="top">${alive}${links('none.html', 'sdk/a.html#none', '/sdk/a.html')}`,
    'sdk/a.html': `<h2 id="锁">${links('../index.html#top', '#top')}<img src="none.svg">`,
  };
  for (const [path, html] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), html);
  }
  expect(deadLinksIn(folder, '/base/').sort()).toEqual([
    'index.html: /sdk/a.html',
    'index.html: none.html',
    'index.html: sdk/a.html#none',
    'sdk/a.html: #top',
    'sdk/a.html: none.svg',
  ]);
});

it.each([
  ['docs/guides/a.md', '../reference/b.md#c', '/reference/b.md#c'],
  ['docs/guides/a.md', '../README.md', '/index.md'],
  ['docs/guides/a.md', '../../SECURITY.md#c', '/project/security.md#c'],
  ['README.md', 'docs/images/a.svg', '/images/a.svg'],
  ['docs/guides/a.md', '../../LICENSE', undefined],
  ['docs/guides/a.md', '../../none.ts', '../../none.ts'],
])('rewrites the link from %s to %s', (file, url, link) => {
  expect(siteLinkOf(file, url, sourceUrlOf({}))).toBe(link);
});

it('links a source file to the repository of the workflow', () => {
  const env = { GITHUB_SERVER_URL: 'https://git.example', GITHUB_REPOSITORY: 'a/b', GITHUB_SHA: 'c' };
  expect(siteLinkOf('docs/a.md', '../LICENSE', sourceUrlOf(env))).toBe(
    'https://git.example/a/b/blob/c/LICENSE',
  );
});

it('has a sidebar entry for every page that the index links to', () => {
  const index = readFileSync(join(import.meta.dirname, '../docs/README.md'), 'utf8');
  const linked = [...index.matchAll(/\]\((.+?\.md)\)/g)].map(([, url]) =>
    siteLinkOf('docs/README.md', url, undefined),
  );
  const entries = sidebarOf(index).flatMap(({ items }) => items.map(({ link }) => link));
  expect(entries.sort()).toEqual([...new Set(linked)].sort());
});
