import { expect, it } from 'vitest';
import { glibcProblem, missingLibraryProblem } from './storage-check.js';

it.each(['2.9', '2.28', '2.33'])('names glibc %s as the reason why LMDB does not load', (version) => {
  expect(glibcProblem(version, () => false)).toContain(`2.34 or later, and this machine has ${version}`);
});

it.each(['2.34', '3.0', ''])('accepts the version "%s"', (version) => {
  expect(glibcProblem(version, () => false)).toBeUndefined();
});

it('accepts an older glibc if LMDB loads', () => {
  expect(glibcProblem('2.28', () => true)).toBeUndefined();
});

it('names a missing native library, unless LMDB loads without it', () => {
  expect(missingLibraryProblem('@lmdb/absent', () => false)).toContain('@lmdb/absent is not installed');
  expect(missingLibraryProblem('@lmdb/absent', () => true)).toBeUndefined();
});

it('finds the installed library without starting a process', () => {
  expect(missingLibraryProblem(undefined, () => false)).toBeUndefined();
});
