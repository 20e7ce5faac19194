import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { defineConfig } from 'vitepress';
import { anchorOf, baseOf, repositoryRoot, sidebarOf, sourceUrlOf } from '../pages.mjs';
import { escapeInterpolation, labelCells, renderForSearch, rewriteLinks } from './markdown-rules.mjs';

const sidebar = sidebarOf(readFileSync(join(repositoryRoot, 'docs/README.md'), 'utf8'));

export default defineConfig({
  title: 'Conclave',
  description: 'A config center with locks and leader election for Node.js and NestJS',
  base: baseOf(process.env),
  srcDir: 'dist/pages',
  outDir: 'dist/html',
  cacheDir: 'dist/cache',
  // The sidebar is then loaded once, instead of with every page.
  metaChunk: true,
  // build.mjs checks the links, with their anchors.
  ignoreDeadLinks: true,
  markdown: {
    anchor: { slugify: anchorOf },
    // GitHub shows `{…}` as text.
    attrs: { disable: true },
    config: (markdown) =>
      markdown.use(rewriteLinks, sourceUrlOf(process.env)).use(labelCells).use(escapeInterpolation),
  },
  vite: { build: { chunkSizeWarningLimit: 2_000, reportCompressedSize: false } },
  themeConfig: {
    nav: [
      { text: 'Manual', link: '/' },
      // With a target, the browser loads the page. VitePress's router knows only its own pages.
      { text: 'SDK reference', link: '/sdk/index.html', target: '_self' },
    ],
    sidebar: sidebar.map((group, index) => ({ ...group, collapsed: index > 1 })),
    outline: [2, 3],
    search: { provider: 'local', options: { detailedView: true, _render: renderForSearch } },
  },
});
