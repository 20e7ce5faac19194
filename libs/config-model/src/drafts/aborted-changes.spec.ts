import { describe, expect, it } from 'vitest';
import { type DraftRow } from '../rows/draft-row.js';
import { abortedAfter } from './aborted-changes.js';
import { type DocumentVersion } from './merge-versions.js';

const dotted = (value: string): string => `retry.max: ${value}\n`;
const nested = (value: string): string => `retry:\n  max: ${value}\n`;
const version = (content: string): DocumentVersion => ({ format: 'yaml', content, extends: [] });

describe.each([
  { spelling: 'dotted', text: dotted, respelled: nested, path: 'retry\\.max' },
  { spelling: 'nested', text: nested, respelled: dotted, path: 'retry.max' },
])('the mark of an aborted change to a $spelling key', ({ text, respelled, path }) => {
  function marksAfter(next: string, chosen: readonly string[], aborted = '5'): readonly string[] {
    const draft: DraftRow = {
      ...version(text(aborted)),
      basedOn: 1n,
      changes: new Map(),
      savedAt: 0,
      savedBy: { kind: 'person', name: 'Ann', verified: false },
      aborted: { rollout: 'r1', paths: [path] },
    };
    return abortedAfter(version(text('3')), draft, version(next), new Set(chosen))?.paths ?? [];
  }

  it.each(['retry.max', 'retry\\.max'])('ends when a user sets %s to the same value', (chosen) => {
    expect(marksAfter(text('5'), [chosen])).toEqual([]);
  });

  it('remains when a file has the same value in the other spelling', () => {
    expect(marksAfter(respelled('5'), [])).toEqual([path]);
    expect(marksAfter(respelled('[5]'), [], '[5]')).toEqual([path]);
  });

  it.each(['3', '4'])('ends when a file has the value %s in the other spelling', (value) => {
    expect(marksAfter(respelled(value), [])).toEqual([]);
  });
});
