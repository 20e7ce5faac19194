import { globSync } from 'node:fs';
import { expect, it } from 'vitest';
import { repositoryRoot } from '../members/member-process.js';
import { manualPages, readPage } from './markdown.js';
import { type Sample, Samples, samplesIn } from './samples.js';

/** The names that specs pass to `useSamples`. */
function testNames(): string[] {
  const specs = globSync(['test/**/*.spec.ts', 'libs/*/src/**/*.spec.ts'], {
    cwd: repositoryRoot,
    exclude: ['**/node_modules', 'test/dist'],
  });
  return specs.flatMap((spec) =>
    [...readPage(spec).matchAll(/await useSamples\('([\w-]+)'\)/g)].map(([, name]) => name),
  );
}

/** A `text` block shows output, unless it has a prompt. */
function isOutput({ language, code }: Sample): boolean {
  return language === 'text' && !/^\$ /m.test(code);
}

function untested(samples: readonly Sample[], names: readonly string[]): string[] {
  const markers = ['fragment', ...names.map((name) => `test=${name}`)];
  return samples
    .filter((sample) => !isOutput(sample) && !markers.includes(sample.marker))
    .map(({ location }) => location);
}

function pageOf(...blocks: (readonly [string, string])[]): Promise<Sample[]> {
  return samplesIn('page.md', blocks.map(([info, code]) => `\`\`\`${info}\n${code}\n\`\`\`\n`).join(''));
}

it('has a test for each code block that is not marked as a fragment', async () => {
  const samples = await Promise.all(manualPages().map((page) => samplesIn(page, readPage(page))));
  expect(
    untested(samples.flat(), testNames()),
    'mark each block with test=NAME or fragment; see "Samples in the manual" in CONTRIBUTING.md',
  ).toEqual([]);
});

it('finds a block without a marker, with an unknown test, or with commands in its output', async () => {
  const samples = await pageOf(
    ['sh test=known', 'a'],
    ['text', 'output'],
    ['ts fragment', 'b'],
    ['js', 'c'],
    ['sh test=unknown', 'd'],
    ['text', '$ e'],
    ['', 'f'],
  );
  expect(untested(samples, ['known'])).toEqual(['page.md:10', 'page.md:13', 'page.md:16', 'page.md:19']);
});

it('finds a sample that its test has not taken', async () => {
  const samples = new Samples('known', await pageOf(['sh', 'first'], ['text', 'done'], ['sh', 'second']));
  expect(samples.take('first').output).toBe('done');
  expect(samples.untaken).toContain('page.md:7');
  expect(samples.untaken).not.toContain('page.md:1');
  expect(() => samples.take('third')).toThrow('no sample that is marked test=known matches');
  expect(() => samples.take('s')).toThrow('"s" is in several samples: page.md:1, page.md:7');
});
