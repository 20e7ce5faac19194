import { expect, it } from 'vitest';
import { type Say } from '../../texts/texts.js';
import { shortVersionText, versionText } from './version-text.js';

const say: Say = (key, values) => [key, ...Object.values(values ?? {})].join(' ');

it.each([
  { version: '10', long: 'release 10', short: '10' },
  { version: 'draft', long: 'runsDraft', short: 'runsDraftInChip' },
])('names the version $version', ({ version, long, short }) => {
  expect(versionText(version, say)).toBe(long);
  expect(shortVersionText(version, say)).toBe(short);
});

it.each(['0', undefined])('shows no number for an instance that reports the release %s', (version) => {
  expect(versionText(version, say)).toBe('notReported');
  expect(shortVersionText(version, say)).toBe('');
});
