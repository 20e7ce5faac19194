import { parseMarkdown, readPage, textOf } from '../../docs/markdown.js';

export const adoptPage = 'docs/tutorial/adopt.md';
export const releasePage = 'docs/tutorial/release.md';
export const deployPage = 'docs/tutorial/deploy.md';
/** Its first example continues with the application of the tutorial. */
export const rotationPage = 'docs/guides/resources.md';

/** A code block of the tutorial, with the text that tells the reader what to do with it. */
export interface Step {
  readonly lang: string;
  /** The comment in the first line, which names a file or a terminal. */
  readonly label: string | undefined;
  /** Without the label. */
  readonly code: string;
  /** The paragraph before the block. */
  readonly introduction: string;
  /** The `text` block that follows it. */
  readonly output: string | undefined;
}

/** The blocks of a page that are marked `test=tutorial`. */
export async function stepsOf(page: string): Promise<readonly Step[]> {
  const [root] = await parseMarkdown(readPage(page));
  const nodes = root!.children!;
  return nodes.flatMap((node, index) => {
    if (node.type !== 'code') return [];
    const [before, after] = [nodes[index - 1]!, nodes[index + 1]];
    if (node.lang === 'text') {
      if (before.lang !== 'sh') throw new Error(`${page} shows output without a command: ${node.value}`);
      return [];
    }
    if (node.meta !== 'test=tutorial') return [];
    const [, label, code] = /^(?:(?:#|\/\/) (.*)\n)?([^]*)$/.exec(textOf(node))!;
    const introduction = before.type === 'paragraph' ? textOf(before).replaceAll('\n', ' ') : '';
    const output = after?.lang === 'text' ? after.value : undefined;
    return { lang: node.lang ?? '', label, code: code!, introduction, output };
  });
}

/** The one block of a page that contains this text. */
export async function stepWith(page: string, text: string): Promise<Step> {
  const steps = (await stepsOf(page)).filter(({ code }) => code.includes(text));
  if (steps.length !== 1) throw new Error(`${page} has ${steps.length} blocks with ${text}`);
  return steps[0]!;
}

/** The text before and after each part of a diff. A line with only `…` separates the parts. */
export function replacementsOf(diff: string): (readonly [from: string, to: string])[] {
  return diff.split('\n …\n').map((part) => {
    const without = (sign: string): string =>
      part
        .split('\n')
        .flatMap((line) => (line.startsWith(sign) ? [] : `${line.slice(1)}\n`))
        .join('');
    return [without('+'), without('-')];
  });
}

/** Values that differ between runs. */
const masks: readonly (readonly [RegExp, string])[] = [
  [/\d{4}-\d\d-\d\d[T ]\d\d:\d\d(:\d\d(\.\d+)?)?Z?/g, 'TIME'],
  [/\b\d+(\.\d+)? ?m?s\b/g, 'DURATION'],
  [/\b[1-9]\d*(?= (of \d+ failed|failed|requests))|(?<=of )[1-9]\d*(?= before)/g, 'COUNT'],
  [/\bbuild [\da-f]{12}\b/g, 'BUILD'],
  [/\b[\w.-]+-\d{2,7}\b/g, 'INSTANCE'],
  // The pages show a terminal, and the test reads a pipe.
  [/^verdict: working: /gm, 'verdict: '],
  [/[ \t]+/g, ' '],
  [/^ | $/gm, ''],
];

function masked(output: string): string {
  return masks.reduce((text, [pattern, name]) => text.replace(pattern, name), output).trim();
}

/** Compares all lines. `…` stands for any part of a line, or alone in its line, for any number of lines. */
export function isShownAs(real: string, shown: string): boolean {
  const escaped = (text: string): string => text.replaceAll(/[$()*+.?[\\\]^{|}]/g, String.raw`\$&`);
  const lines = masked(shown)
    .split('\n')
    .map((line) => (line === '…' ? '(?:.*\n)*' : `${line.split(/ ?… ?/).map(escaped).join('.*')}\n`));
  return new RegExp(`^${lines.join('')}$`).test(`${masked(real)}\n`);
}
