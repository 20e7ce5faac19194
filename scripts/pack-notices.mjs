// The licences of what is bundled and not ours, as its packages state them.
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

/**
 * Parts of it are Google's, whose license is only in these files.
 *
 * @type {Record<string, string[]>}
 */
const licencesInCode = {
  '@bufbuild/protobuf': ['dist/esm/wire/binary-encoding.js', 'dist/esm/wire/varint.js'],
};

/** @param {readonly import('./pack-sbom.mjs').BundledPackage[]} packages */
export function thirdPartyNotices(packages) {
  return [
    '# Third-party notices',
    '',
    'The code in `dist` contains parts of these packages.',
    ...packages.flatMap(noticeOf),
    '',
    'The Apache License, Version 2.0 is in the file LICENSE.',
    '',
  ].join('\n');
}

/** @param {import('./pack-sbom.mjs').BundledPackage} bundled */
function noticeOf({ name, version, license, author, folder }) {
  const file = readdirSync(folder).find((each) => /^licen[cs]e/i.test(each));
  const texts = [
    ...(file === undefined ? [] : [readFileSync(join(folder, file), 'utf8').trim()]),
    ...(licencesInCode[name] ?? []).map((path) => headerOf(join(folder, path))),
  ];
  // Some packages name their licence and their author and carry no text.
  if (texts.length === 0) texts.push(`${license}, ${typeof author === 'object' ? author.name : author}`);
  return ['', `## ${name} ${version} (${license})`, ...texts.flatMap((text) => ['', '```', text, '```'])];
}

/**
 * Returns the comment at the beginning of a file.
 *
 * @param {string} file
 */
function headerOf(file) {
  const lines = readFileSync(file, 'utf8').split('\n');
  const end = lines.findIndex((line) => !line.startsWith('//'));
  if (end < 1) throw new Error(`${file} begins with no licence any more`);
  return lines
    .slice(0, end)
    .map((line) => line.replace(/^\/\/ ?/, ''))
    .join('\n');
}
