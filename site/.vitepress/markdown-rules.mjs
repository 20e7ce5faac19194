// Plugins that let VitePress render Markdown that was written for GitHub.
import { fileOf, siteLinkOf } from '../pages.mjs';

/** @typedef {import('vitepress').MarkdownRenderer} Markdown */
/** @typedef {import('vitepress').DefaultTheme.LocalSearchOptions} LocalSearchOptions */
/** @typedef {ReturnType<Markdown['parse']>[number]} Token */

/**
 * @param {Markdown} markdown
 * @param {string | undefined} sourceUrl
 */
export function rewriteLinks(markdown, sourceUrl) {
  markdown.core.ruler.push('site-links', ({ tokens, env }) => {
    for (const { children } of tokens) rewrite(children ?? [], fileOf(env.relativePath), sourceUrl);
  });
}

/**
 * @param {Token[]} tokens
 * @param {string} file
 * @param {string | undefined} sourceUrl
 */
function rewrite(tokens, file, sourceUrl) {
  for (const [index, token] of tokens.entries()) {
    const attribute = token.type === 'image' ? 'src' : 'href';
    const url = token.attrGet(attribute);
    if (url === null) continue;
    const link = siteLinkOf(file, url, sourceUrl);
    if (link !== undefined) token.attrSet(attribute, link);
    else if (token.type === 'link_open') {
      const closing = tokens.slice(index).find(({ type }) => type === 'link_close');
      for (const end of [token, closing ?? token]) Object.assign(end, { type: 'text', content: '' });
    }
  }
}

/**
 * Gives each cell its column's heading, which the theme shows when it stacks a row on a phone.
 *
 * @param {Markdown} markdown
 */
export function labelCells(markdown) {
  markdown.core.ruler.push('cell-labels', ({ tokens }) => {
    /** @type {string[]} */
    let headings = [];
    let column = 0;
    for (const [index, token] of tokens.entries()) {
      if (token.type === 'table_open') headings = [];
      if (token.type === 'tr_open') column = 0;
      if (token.type === 'th_open')
        headings.push((tokens[index + 1].children ?? []).map(({ content }) => content).join(''));
      if (token.type === 'td_open') token.attrSet('data-label', headings[column++]);
    }
  });
}

/**
 * Vue would evaluate `{{ … }}`, which Helm and workflow samples contain. VitePress protects only code blocks.
 *
 * @param {Markdown} markdown
 */
export function escapeInterpolation({ renderer: { rules } }) {
  for (const type of ['text', 'code_inline']) {
    const render = rules[type];
    if (render !== undefined) rules[type] = (...args) => render(...args).replaceAll('{{', '{&#123;');
  }
}

/**
 * The search index needs only the text, and highlighting is the slowest part of rendering.
 *
 * @type {NonNullable<LocalSearchOptions['_render']>}
 */
export const renderForSearch = (source, env, markdown) => {
  return markdown.renderer.render(markdown.parse(source, env), { ...markdown.options, highlight: null }, env);
};
