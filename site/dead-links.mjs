// VitePress checks neither anchors nor TypeDoc's pages, so this reads the HTML that both have written.
import { readdirSync, readFileSync } from 'node:fs';
import { join, relative } from 'node:path';

const origin = 'https://site.invalid';

/**
 * @param {string} folder the built site
 * @param {string} base the path under which it is served
 * @returns {string[]} a line `page: link` for each link to a missing file or anchor
 */
export function deadLinksIn(folder, base) {
  const pages = new Map(
    readdirSync(folder, { recursive: true, withFileTypes: true })
      .filter((entry) => entry.isFile())
      .map((entry) => join(entry.parentPath, entry.name))
      .map((file) => [base + relative(folder, file), parse(file)]),
  );
  return [...pages].flatMap(([page, { links }]) =>
    [...links]
      .filter((link) => {
        const url = new URL(link, origin + page);
        if (url.origin !== origin) return false;
        const target = pages.get(decodeURI(url.pathname).replace(/\/$/, '/index.html'));
        const anchor = decodeURIComponent(url.hash.slice(1));
        return target === undefined || (anchor !== '' && !target.anchors.has(anchor));
      })
      .map((link) => `${page.slice(base.length)}: ${link}`),
  );
}

/** @param {string} file */
function parse(file) {
  const html = file.endsWith('.html') ? readFileSync(file, 'utf8') : '';
  /** @param {RegExp} attribute */
  const valuesOf = (attribute) => new Set([...html.matchAll(attribute)].map(([, value]) => value));
  return {
    links: valuesOf(/<(?:a|img|link|script)\b[^<>]*? (?:href|src)="([^"]*)"/g),
    anchors: valuesOf(/<\w[^<>]*? id="([^"]*)"/g),
  };
}
