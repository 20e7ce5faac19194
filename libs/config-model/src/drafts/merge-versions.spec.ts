import { describe, expect, it } from 'vitest';
import { type DocumentFormat } from '../formats/document.js';
import { formatRef, parseRef } from '../keyspace/namespace-ref.js';
import { valuesOf } from './change-notes.js';
import { mergeDrafts } from './merge-drafts.js';
import { type DocumentVersion, type MergedVersion, mergeVersions } from './merge-versions.js';
import { takeValues } from './take-values.js';

const version = (content: string, format: DocumentFormat = 'yaml', bases = ''): DocumentVersion => ({
  format,
  content,
  extends: [...bases].map((name) => parseRef(`shop/${name}`)),
});
const pathsOf = ({ conflicts }: MergedVersion): readonly string[] => conflicts.map(({ path }) => path);
/** The draft has only changed a comment and `log`. */
const drafted = (text: string): string => `log: debug # mine\n${text}`;
const mergeWithDraft = (base: string, theirs: string): MergedVersion =>
  mergeVersions(version(`log: info\n${base}`), version(drafted(base)), version(`log: info\n${theirs}`));

const hosts = 'a: &a\n  host: good\n  port: 1\nb: &b\n  host: bad\n  port: 1\n';
const defaults = (timeout: number, api = ''): string =>
  `d: &d\n  timeout: ${timeout}\napi:\n  <<: *d\n${api}`;

describe('a merge with anchors', () => {
  it.each([
    ['a changed default', defaults(1), defaults(10)],
    ['a new default', defaults(1), defaults(1).replace('api', '  retries: 3\napi')],
    ['a removed override', defaults(1, '  timeout: 7\n'), defaults(1)],
    ['a new override', defaults(1), defaults(1, '  timeout: 7\n')],
    ['an override that keeps the old default', defaults(1), defaults(10, '  timeout: 1\n')],
    ['a removed merge key', `${hosts}db:\n  <<: *b\n`, `${hosts}db:\n  host: good\n`],
    ['an alias of a single value', 'a: &a 1\nb: *a\n', 'a: &a 2\nb: *a\n'],
    ['a default of list items', 'd: &d\n  x: 1\nl:\n  - <<: *d\n', 'd: &d\n  x: 2\nl:\n  - <<: *d\n'],
    [
      'a removed override in braces',
      'd: &d { x: 1 }\ne: { <<: *d, x: 2 }\n',
      'd: &d { x: 1 }\ne: { <<: *d }\n',
    ],
  ])('writes %s as the release does', (_, base, theirs) => {
    expect(mergeWithDraft(base, theirs)).toMatchObject({ content: drafted(theirs), conflicts: [] });
  });

  it.each([
    ['db: *b\n', 'db: *a\n', ['db.host']],
    ['db:\n  <<: *b\n', 'db:\n  <<: *a\n', ['db.host']],
    ['db:\n  host: bad\n  port: 1\n', 'db: *a\n', ['db.host']],
    ['', 'db: *a\n', ['db.host', 'db.port']],
    ['x:\n    db: *b\n', 'x:\n    db:\n      <<: *a\n', ['x.db.host']],
  ])('reports the change from %j to %j as a conflict, and can take it', (base, text, paths) => {
    const theirs = version(`log: info\n${hosts}${text}`);
    const merged = mergeWithDraft(hosts + base, hosts + text);
    expect(pathsOf(merged)).toEqual(paths);
    expect(takeValues(merged, theirs, paths.slice(0, 1), paths)).toBe(drafted(hosts + text));
  });

  it('does not keep an undone default for a map that only the draft has', () => {
    const worker = 'worker: *d\n';
    const theirs = version(defaults(10));
    const merged = mergeVersions(version(defaults(1)), version(defaults(1) + worker), theirs);
    expect(pathsOf(merged)).toEqual(['d.timeout', 'api.timeout']);
    expect(takeValues(merged, theirs, ['d.timeout'], pathsOf(merged))).toBe(defaults(10) + worker);
  });

  it('takes a default and its follower in any order without leaving an override', () => {
    const theirs = version(defaults(10));
    const first = takeValues(version(defaults(5)), theirs, ['api.timeout'], ['api.timeout', 'd.timeout']);
    expect(first).toBe(defaults(5, '  timeout: 10\n'));
    expect(takeValues(version(first), theirs, ['d.timeout'], ['d.timeout'])).toBe(defaults(10));
  });

  it('keeps a follower that the user has already kept', () => {
    const content = takeValues(version(defaults(5)), version(defaults(10)), ['d.timeout'], ['d.timeout']);
    expect(content).toBe(defaults(10, '  timeout: 5\n'));
  });

  it('takes the removal of an anchor that the draft still uses', () => {
    const content = takeValues(version('a: &a 1\nb: *a\n'), version('c: 1\n'), ['a'], ['a']);
    expect(valuesOf(version(content))).toEqual(new Map([['b', 1]]));
  });

  it('copies the alias of another draft without a conflict, also with Windows line endings', () => {
    const text = (body: string): DocumentVersion => version(`\uFEFF${hosts}${body}`.replaceAll('\n', '\r\n'));
    const merged = mergeDrafts(text('db: *a\n'), text('db: *a\nx: 1\n'), text('db:\n  <<: *b\n'));
    expect(merged).toEqual({ content: text('db:\n  <<: *b\nx: 1\n').content, conflicts: [] });
  });
});

describe('a merge of settings', () => {
  const json = (content: string): DocumentVersion => version(content, 'json');

  it('follows a change of the format, and keeps one of the draft', () => {
    expect(
      mergeVersions(json('{"a":1,"b":1}'), json('{"a":1,"b":2}'), version('a: 0 # old\nb: 1\n')),
    ).toEqual({
      ...version('a: 0 # old\nb: 2\n'),
      conflicts: [],
    });
    expect(mergeVersions(version('a: 1\nb: 1\n'), json('{"a":1,"b":2}'), version('a: 0\nb: 1\n'))).toEqual({
      ...json('{"a":0,"b":2}'),
      conflicts: [],
    });
  });

  it.each([
    ['{"d":{"a":0,"b":1}}', 'w: *d'],
    ['{"d":{"a":0,"b":1}}', 'w:\n  <<: *d'],
    ['{"d":{"a":1}}', 'w: *d'],
    ['{"d":{"a":1}}', 'w:\n  <<: *d'],
  ])('moves %s into their YAML without changing %j', (mine, follower) => {
    const theirs = version(`d: &d # shared\n  a: 1\n  b: 1\n${follower}\n`);
    const merged = mergeVersions(json('{"d":{"a":1,"b":1}}'), json(mine), theirs);
    expect(merged).toMatchObject({
      format: 'yaml',
      content: expect.stringContaining('# shared'),
      conflicts: [],
    });
    expect(valuesOf(merged)).toEqual(new Map([...valuesOf(json(mine))!, ['w.a', 1], ['w.b', 1]]));
  });

  it('reports formats of different families as one conflict', () => {
    const properties = (content: string): DocumentVersion => version(content, 'properties');
    const merged = mergeVersions(properties('a=1\n'), properties('a=1\nb=2\n'), version('a: 0\n'));
    expect(merged).toMatchObject({ ...properties('a=1\nb=2\n'), conflicts: [{ path: '' }] });
  });

  it('reports every difference if the base is no longer retained', () => {
    const merged = mergeVersions(undefined, version('a: 1\nb: 2\nc: 1\n'), version('a: 0\nb: 1\nc: 1\n'));
    expect(pathsOf(merged)).toEqual(['a', 'b']);
  });

  it.each([
    ['ab', 'abc', 'a', 'ac'],
    ['ab', 'b', 'abc', 'bc'],
    ['ab', 'abc', 'ba', 'bac'],
    ['ab', 'cab', 'abd', 'cabd'],
    ['a', 'abc', 'acb', 'abc'],
  ])('merges the bases %s, mine %s and theirs %s into %s', (base, mine, theirs, expected) => {
    const merged = mergeVersions(
      version('', 'yaml', base),
      version('', 'yaml', mine),
      version('', 'yaml', theirs),
    );
    expect(merged.extends.map(formatRef)).toEqual([...expected].map((name) => `shop/${name}`));
  });

  it('reports orders of bases that contradict each other', () => {
    const merged = mergeVersions(
      version('', 'yaml', 'ab'),
      version('', 'yaml', 'acb'),
      version('', 'yaml', 'ba'),
    );
    expect(pathsOf(merged)).toEqual(['']);
  });

  it('keeps my map whole while their single value conflicts with it', () => {
    const merged = mergeVersions(
      version('db: {a: 1, b: 1}'),
      version('db: {a: 2, b: 1}'),
      version('db: off'),
    );
    expect(merged.content).toBe('db: {a: 2, b: 1}');
  });
});
