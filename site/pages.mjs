// Maps the repository's Markdown files to the site's pages. All paths use forward slashes.
import { existsSync } from 'node:fs';
import { join, posix, resolve } from 'node:path';

export const repositoryRoot = resolve(import.meta.dirname, '..');

/** The files whose place on the site differs from their place in docs/. */
export const movedPages = new Map([
  ['docs/README.md', 'index.md'],
  ['README.md', 'project/overview.md'],
  ['README.zh-CN.md', 'project/overview-zh-cn.md'],
  ['ARCHITECTURE.md', 'project/architecture.md'],
  ['CHANGELOG.md', 'project/changelog.md'],
  ['CONTRIBUTING.md', 'project/contributing.md'],
  ['SECURITY.md', 'project/security.md'],
]);

/**
 * @param {string} file a path in the repository
 * @returns {string | undefined} its path on the site, if the site has it
 */
export function sitePathOf(file) {
  return movedPages.get(file) ?? /^docs\/(.+\.\w+)$/.exec(file)?.[1];
}

/** @param {string} page a path on the site */
export function fileOf(page) {
  return [...movedPages].find(([, moved]) => moved === page)?.[0] ?? `docs/${page}`;
}

/**
 * GitHub's rule, so that one link works in both places.
 *
 * @param {string} heading
 */
export function anchorOf(heading) {
  return heading
    .toLowerCase()
    .replaceAll(/[^\p{L}\p{N} _-]/gu, '')
    .replaceAll(' ', '-');
}

/**
 * @param {NodeJS.ProcessEnv} env
 * @returns {string | undefined} the URL of the commit's files, which only a hosted workflow knows
 */
export function sourceUrlOf({
  GITHUB_SERVER_URL: server,
  GITHUB_REPOSITORY: repository,
  GITHUB_SHA: commit,
}) {
  return server && repository && commit ? `${server}/${repository}/blob/${commit}` : undefined;
}

/**
 * @param {NodeJS.ProcessEnv} env
 * @returns {string} the path under which the site is served, with a slash at both ends
 */
export function baseOf(env) {
  return posix.join('/', env['SITE_BASE'] ?? '', '/');
}

/**
 * @param {string} file the Markdown file that contains the link
 * @param {string} url
 * @param {string | undefined} sourceUrl
 * @returns {string | undefined} the link's target on the site, or undefined if it becomes plain text
 */
export function siteLinkOf(file, url, sourceUrl) {
  if (/^([a-z]+:|#)/.test(url)) return url;
  const [path] = url.split('#');
  const anchor = url.slice(path.length);
  const target = posix.join(posix.dirname(file), path);
  const page = sitePathOf(target);
  if (page !== undefined) return `/${page}${anchor}`;
  // A link to a missing file stays, so that the check of the built site reports it.
  if (!existsSync(join(repositoryRoot, decodeURI(target)))) return url;
  return sourceUrl && `${sourceUrl}/${target}${anchor}`;
}

/**
 * Each second-level heading of the index is a group, and each list item that begins with a link is an entry.
 *
 * @param {string} index the text of docs/README.md
 * @returns {{ text: string, items: { text: string, link: string }[] }[]}
 */
export function sidebarOf(index) {
  const [, ...sections] = index.split(/^## /m);
  return sections.map((section) => ({
    text: section.slice(0, section.indexOf('\n')),
    items: [...section.matchAll(/^(?:-|\d+\.) \[(.+?)\]\((.+?)\)/gm)].flatMap(([, text, url]) => {
      const link = siteLinkOf('docs/README.md', url, undefined);
      return link === undefined ? [] : [{ text: text.replaceAll('`', ''), link }];
    }),
  }));
}
