import { afterAll, type RunnerTestFile, type RunnerTestSuite } from 'vitest';
import { manualPages, parseMarkdown, readPage, textOf } from './markdown.js';

/** A code block of the manual. */
export interface Sample {
  /** The page and line, for messages. */
  readonly location: string;
  readonly page: string;
  readonly language: string;
  /** What follows the language in the opening fence: `test=NAME`, `fragment` or nothing. */
  readonly marker: string;
  readonly code: string;
  /** The `text` block that follows it, if there is one. */
  readonly output: string | undefined;
}

export async function samplesIn(page: string, text: string): Promise<Sample[]> {
  const blocks = (await parseMarkdown(text)).filter(({ type }) => type === 'code');
  return blocks.map((block, index) => {
    const next = blocks.at(index + 1);
    return {
      location: `${page}:${block.position?.start.line}`,
      page,
      language: block.lang ?? '',
      marker: block.meta ?? '',
      code: textOf(block),
      output: next?.lang === 'text' ? textOf(next) : undefined,
    };
  });
}

/** The samples of one test. It has to take each of them, so a marker cannot claim a test that ignores the sample. */
export class Samples {
  private readonly taken = new Set<Sample>();

  constructor(
    private readonly name: string,
    private readonly samples: readonly Sample[],
  ) {}

  get untaken(): readonly string[] {
    return this.samples.filter((sample) => !this.taken.has(sample)).map(({ location }) => location);
  }

  /** Takes the only sample that contains the text. */
  take(text: string): Sample {
    const found = this.takeAll(({ code }) => code.includes(text));
    if (found.length > 1)
      throw new Error(`"${text}" is in several samples: ${found.map(({ location }) => location).join(', ')}`);
    return found[0];
  }

  /** Takes the matching samples in their order on the pages. The caller must run every one. */
  takeAll(matches: (sample: Sample) => boolean = () => true): Sample[] {
    const found = this.samples.filter(matches);
    if (found.length === 0) throw new Error(`no sample that is marked test=${this.name} matches`);
    for (const sample of found) this.taken.add(sample);
    return found;
  }
}

/**
 * Returns the samples that are marked `test=NAME`. Await it at the top level of a spec. If all tests of that spec pass,
 * but none has taken a sample, the spec fails.
 */
export async function useSamples(name: string): Promise<Samples> {
  const marker = `test=${name}`;
  const pages = manualPages().filter((page) => readPage(page).includes(marker));
  const all = await Promise.all(pages.map((page) => samplesIn(page, readPage(page))));
  const samples = new Samples(
    name,
    all.flat().filter((sample) => sample.marker === marker),
  );
  // Vitest requires an object pattern as the first parameter of a hook.
  // oxlint-disable-next-line no-empty-pattern
  afterAll(({}, file) => {
    if (hasPassedEveryTest(file) && samples.untaken.length > 0)
      throw new Error(
        `No test runs ${samples.untaken.join(', ')}. Run each sample that is marked ${marker}.`,
      );
  });
  return samples;
}

function hasPassedEveryTest({ tasks }: Readonly<RunnerTestFile | RunnerTestSuite>): boolean {
  return tasks.every((task) =>
    task.type === 'suite' ? hasPassedEveryTest(task) : task.result?.state === 'pass',
  );
}
