import { describe, expect, it } from 'vitest';
import { type Actor } from '../rows/actor.js';
import { type DocumentText, notesAfter } from './change-notes.js';
import { mergeDrafts } from './merge-drafts.js';
import { withoutChanges } from './without-changes.js';

const yaml = (content: string): DocumentText => ({ format: 'yaml', content });
const ann: Actor = { kind: 'person', name: 'Ann', verified: false };
const li: Actor = { kind: 'person', name: 'Li', verified: false };

describe('the notes of a draft', () => {
  const inForce = yaml('a: 1\nb: 2\nc: 3\n');
  const first = yaml('a: 5\nb: 2\n');
  const byAnn = notesAfter(inForce, undefined, first, { by: ann, at: 1 });

  it('say who changed a path last, also one that is gone', () => {
    expect([...byAnn]).toEqual([
      ['a', { by: ann, at: 1 }],
      ['c', { by: ann, at: 1 }],
    ]);
    const byLi = notesAfter(inForce, { ...first, changes: byAnn }, yaml('# x\na: 5\nb: 7\nc: 3\n'), {
      by: li,
      at: 2,
    });
    expect([...byLi]).toEqual([
      ['a', { by: ann, at: 1 }],
      ['b', { by: li, at: 2 }],
    ]);
  });

  it('outlast a text that cannot be read', () => {
    const broken = yaml('a: [');
    const notes = notesAfter(inForce, { ...first, changes: byAnn }, broken, { by: li, at: 2 });
    expect([...notes.keys()]).toEqual(['a', 'c', '']);
    const corrected = notesAfter(inForce, { ...broken, changes: notes }, yaml('a: 5\nb: 7\n'), {
      by: li,
      at: 3,
    });
    expect(Object.fromEntries([...corrected].map(([path, { by }]) => [path, by.name]))).toEqual({
      a: 'Ann',
      b: 'Li',
      c: 'Ann',
    });
  });
});

describe('a merge of drafts', () => {
  const base = yaml('# both know\na: 1\nb: 2\nc: 3\nd: 4\n');

  it('takes what only they changed into my text', () => {
    const mine = yaml('# mine\na: 1\nb: 20\nc: 3\nd: 4\n');
    const theirs = yaml('a: 10\nb: 2\nd: 4\ne: 5\n');
    expect(mergeDrafts(base, mine, theirs)).toEqual({
      content: '# mine\na: 10\nb: 20\nd: 4\ne: 5\n',
      conflicts: [],
    });
  });

  it('reports only paths that both changed to different values', () => {
    const mine = yaml('a: 10\nb: 20\nc: 3\nd: 4\n');
    const theirs = yaml('a: 10\nb: 21\nc: 30\n');
    const { content, conflicts } = mergeDrafts(base, mine, theirs);
    expect(content).toBe('a: 10\nb: 20\nc: 30\n');
    expect(conflicts).toEqual([
      { path: 'b', mine: { path: 'b', before: 2, after: 20 }, theirs: { path: 'b', before: 2, after: 21 } },
    ]);
  });

  it.each([
    ['x: 1\n', 'x: 1\na:\n  b: 2\n', 'x: 1\na: 1\n', 'a'],
    ['x: 1\n', 'x: 1\na: 1\n', 'x: 1\na:\n  b: 2\n', 'a.b'],
    ['x: 1\n', 'x: 1\na: [1]\n', 'x: 1\na:\n  0: 2\n', 'a.0'],
    ['x: 1\n', 'x: 1\na.b: 1\n', 'x: 1\na:\n  b: 2\n', 'a.b'],
    ['a: {}\n', 'a: {}\na.b: 1\n', '', 'a'],
  ])('keeps my value where paths overlap: base %j, mine %j, theirs %j', (before, mine, theirs, path) => {
    expect(mergeDrafts(yaml(before), yaml(mine), yaml(theirs))).toMatchObject({
      content: mine,
      conflicts: [{ path }],
    });
  });

  it.each([
    ['a.b: 1\n', 'a:\n  b: 1\n', 'a.b: 2\n', 'a:\n  b: 2\n'],
    ['a.b: 1\n', 'a.b: 2\n', 'a:\n  b: 1\n', 'a.b: 2\n'],
    ['', 'log: info\n', 'log.db: debug\n', 'log: info\nlog.db: debug\n'],
    [
      'a: &a {x: 1, y: 1}\nb: *a\n',
      'a: &a {x: 1, y: 2}\nb: *a\n',
      'a: &a {x: 3, y: 1}\nb: *a\n',
      'a: &a {x: 3, y: 2}\nb: *a\n',
    ],
  ])('merges across spellings: base %j, mine %j, theirs %j', (before, mine, theirs, content) => {
    expect(mergeDrafts(yaml(before), yaml(mine), yaml(theirs))).toEqual({ content, conflicts: [] });
  });

  it('reports plain text as a conflict when both changed it', () => {
    const text = (content: string): DocumentText => ({ format: 'text', content });
    expect(mergeDrafts(text('a'), text('a'), text('b')).content).toBe('b');
    expect(mergeDrafts(text('a'), text('c'), text('b'))).toMatchObject({
      content: 'c',
      conflicts: [{ path: '' }],
    });
  });
});

describe('a draft without some changes', () => {
  const current = yaml('retry.max: 1\nmail:\n  host: a\nhosts: [a]\ndb: off\n');
  const draft = yaml('retry.max: 2\nmail:\n  host: b\n  port: 25\nhosts: [b]\ndb:\n  pool: 4\n');

  it('resolves dotted keys and maps', () => {
    expect(withoutChanges(draft, current, ['retry.max', 'mail'])).toEqual({
      content: 'retry.max: 1\nmail:\n  host: a\nhosts: [b]\ndb:\n  pool: 4\n',
      paths: new Set(['retry\\.max', 'mail.host', 'mail.port']),
    });
  });

  it.each([
    ['c:\n  ttl: 5\n', 'c: false\n', 'c: { ttl: 5 }\n'],
    ['c: false\n', 'c:\n  ttl: 5\n', 'c: false\n'],
    ['c: 1\nc.db: 1\n', 'c: 2\nc.db: 2\n', 'c: 1\nc.db: 2\n'],
    ['c.db: 1\n', 'c.db: 2\n', 'c.db: 1\n'],
    ['c.db: 1\n', 'c: 2\nc.db: 2\n', 'c.db: 1\n'],
    ['a: &a 1\nb: &b 2\nc: *a\n', 'a: &a 1\nb: &b 2\nc: *b\n', 'a: &a 1\nb: &b 2\nc: *a\n'],
  ])('leaves out everything at and below a path: release %j, draft %j', (released, drafted, content) => {
    expect(withoutChanges(yaml(drafted), yaml(released), ['c']).content).toBe(content);
  });

  it('rejects an anchor whose followers would change too', () => {
    const text = (value: number): DocumentText => yaml(`d: &d\n  x: ${value}\napi:\n  <<: *d\n`);
    expect(() => withoutChanges(text(2), text(1), ['d'])).toThrow("'api.x' would change too");
    expect(withoutChanges(text(2), text(1), ['d', 'api']).content).toBe(text(1).content);
  });

  it.each([
    ['typo', "no value at 'typo'"],
    ['hosts.0', "leave out 'hosts'"],
    ['db.pool', "'db' is a map in only one"],
  ])('rejects %s', (path, message) => {
    expect(() => withoutChanges(draft, current, [path])).toThrow(message);
  });
});
