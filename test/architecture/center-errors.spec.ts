import { expect, it } from 'vitest';
import { readSources } from './source-tree.js';

it("the console translates only messages that the center's sources contain", () => {
  const sources = readSources().filter(({ isSpec }) => !isSpec);
  const table = sources.find(({ path }) => path === 'apps/console/src/texts/center-errors.ts')!.text;
  const messages = [...table.matchAll(/^ {2}(['"])(.* .*?)\1:/gm)].map((match) => match[2]!);
  const center = sources
    .filter(({ path }) => /^(apps\/center|libs\/(center-api|config-model))\//.test(path))
    .map(({ text }) => text)
    .join('\n');
  const phrases = messages.flatMap((message) => message.split(/\{\w+\}|…|; /)).map((phrase) => phrase.trim());
  expect(messages).toContain('invalid username or password');
  expect(phrases.filter((phrase) => !center.includes(phrase))).toEqual([]);
});
