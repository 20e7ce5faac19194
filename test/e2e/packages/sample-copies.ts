import { expect } from 'vitest';
import { type Sample, type Samples } from '../../docs/samples.js';

/** Takes a sample that several pages show, such as both READMEs. The copies must be equal, so running one covers all. */
export function takeCopies(samples: Samples, text: string): Sample {
  const [first, ...copies] = samples.takeAll(({ code }) => code.includes(text));
  for (const { code, location } of copies) expect(code, location).toBe(first.code);
  return first;
}
