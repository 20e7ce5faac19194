import { type DocumentFormat } from '@conclave/config-model';
import { describe, expect, it } from 'vitest';
import { compareReleases } from './comparison.js';
import { type DraftDocument, type NamespaceState } from './namespace.js';
import { planPromotion, type PromotionOptions } from './promotion.js';

interface Side {
  readonly released?: string;
  readonly extends?: readonly string[];
  readonly draft?: Partial<DraftDocument>;
  readonly format?: DocumentFormat;
}

const by = { kind: 'person', name: 'Bob', verified: false } as const;
const secret = 'enc:v1:key:AAAA';

function stateOf(env: string, side: Side | string): NamespaceState {
  const given = typeof side === 'string' ? { released: side } : side;
  const { released, draft, format = 'yaml', extends: bases = [] } = given;
  const document = { format, content: released ?? '', extends: bases };
  const history = { releasedAt: 0, releasedBy: by, comment: '', lastChanges: {} };
  return {
    ...{ env, app: 'shop', namespace: 'main', format, isPublic: false },
    current: released === undefined ? null : { ...document, ...history, release: '4', revision: '40' },
    draft: draft
      ? { ...document, revision: '41', basedOn: '4', savedAt: 0, savedBy: by, changes: [], ...draft }
      : null,
  };
}

const pairOf = (source: Side | string, target: Side | string) => ({
  source: stateOf('dev', source),
  target: stateOf('prod', target),
});
const saved = (source: Side | string, target: Side | string, options?: PromotionOptions) =>
  planPromotion(pairOf(source, target), options).save;

describe('a comparison', () => {
  it('lists released values, and marks what the drafts change', () => {
    const source = { released: 'a: 1\nb: 1\nc: 1\nd: 1', draft: { content: 'a: 9\nb: 1\nc: 1\nd: 9' } };
    const target = { released: 'a: 2\nb: 2\nc: 2\nd: 1', draft: { content: 'a: 2\nb: 1\nd: 1' } };
    expect(compareReleases(pairOf(source, target)).values).toEqual([
      { path: 'a', before: 2, after: 1, isDraftedInSource: true, targetDraft: 'unchanged' },
      { path: 'b', before: 2, after: 1, isDraftedInSource: false, targetDraft: 'promoted' },
      { path: 'c', before: 2, after: 1, isDraftedInSource: false, targetDraft: 'conflict' },
    ]);
  });

  it('treats dotted and nested keys as equal', () => {
    expect(compareReleases(pairOf('a.b: 1', 'a:\n  b: 1')).values).toEqual([]);
  });

  it('hides secrets, also in lists', () => {
    const comparison = compareReleases(pairOf(`a: ${secret}\nb: [{ c: "${secret}" }]`, 'a: clear'));
    expect(comparison.values.map(({ isSecret }) => isSecret)).toEqual([true, true]);
    expect(JSON.stringify(comparison)).not.toMatch(/enc:|clear/);
  });

  it('names the only environment that has a secret', () => {
    const { values } = compareReleases(pairOf(`a: ${secret}\nb: ${secret}`, `b: clear\nc: ${secret}`));
    expect(values.map(({ onlyIn }) => onlyIn)).toEqual(['source', undefined, 'target']);
  });
});

describe('a promotion', () => {
  const source = '# dev\ndb:\n  host: new\n  pool: 5\nlevel: debug\n';
  const target = '# prod\ndb:\n  host: old # primary\n  replica: r\n';

  it.each<[PromotionOptions, string]>([
    [{}, '# prod\ndb:\n  host: new # primary\n  replica: r\n  pool: 5\nlevel: debug\n'],
    [{ paths: ['db.host'] }, '# prod\ndb:\n  host: new # primary\n  replica: r\n'],
    [{ paths: ['db'], prune: true }, '# prod\ndb:\n  host: new # primary\n  pool: 5\n'],
    [{ paths: ['db.replica'] }, '# prod\ndb:\n  host: old # primary\n'],
  ])('with %j keeps comments, and saves nothing the second time', (options, content) => {
    expect(saved(source, target, options)).toEqual({
      format: 'yaml',
      keepSecrets: 'promotion',
      content,
      seen: '0',
      basedOn: '4',
    });
    expect(saved(source, { released: target, draft: { content } }, options)).toBeNull();
  });

  it('copies the whole text to a target without a release, unless it has secrets', () => {
    expect(saved(source, { format: 'json' })).toMatchObject({
      format: 'yaml',
      content: source,
      basedOn: '0',
    });
    expect(saved(`a: 1\nb: ${secret}`, {})?.content).toBe('a: 1\n');
    expect(saved({ format: 'json', released: '{"a":1,"b":2}' }, {}, { paths: ['b'] })?.content).toMatch(
      /^{\s*"b": 2\s*}/,
    );
  });

  it('replaces a text document, even with an empty one', () => {
    expect(saved({ format: 'text', released: '' }, { format: 'text', released: 'a\n' })?.content).toBe('');
  });

  it('selects everything at and below a path in each environment', () => {
    const [map, single] = ['db: { host: a }\n', 'db: off\n'];
    expect(saved(map, single, { paths: ['db'] })?.content).toBe(map);
    expect(saved(single, map, { paths: ['db'], prune: true })?.content).toBe(single);
    expect(() => saved(single, map, { paths: ['db'] })).toThrow(/also replace 'db.host'.*--prune/);
    expect(() => saved(map, single)).toThrow(/also replace 'db'.*--prune/);
    expect(saved(map, `${single}a: 1\n`, { paths: ['db'], exact: true })?.content).toBe('a: 1\n');
  });

  it('writes no override that an anchor supplies', () => {
    const text = (value: number): string => `d: &d\n  x: ${value}\napi:\n  <<: *d\n`;
    expect(saved(text(2), text(1))?.content).toBe(text(2));
  });

  it('fills an empty map', () => {
    expect(saved('db:\n  host: a\n', 'db:\n')?.content).toBe('db:\n  host: a\n');
  });

  it('includes the order of extended namespaces, unless paths are selected', () => {
    const from = { released: 'a: 1', extends: ['x/a', 'x/b'] };
    const to = { released: 'a: 2', extends: ['x/b', 'x/a'] };
    expect(saved(from, to)?.extends).toEqual(from.extends);
    expect(saved(from, to, { paths: ['a'] })).not.toHaveProperty('extends');
    expect(saved(from, to, { paths: [], extends: true })).toMatchObject({
      content: 'a: 2',
      extends: from.extends,
    });
  });

  it("overwrites only selected changes of the target's draft", () => {
    const drafted = { released: 'a: 2\nb: 2\n', draft: { content: 'a: 3\nb: 3\n' } };
    const save = saved('a: 1\nb: 1', drafted, { paths: ['a'], overwrite: true });
    expect(save).toMatchObject({ content: 'a: 1\nb: 3\n', seen: '41' });
  });

  it.each<[RegExp, Side | string, Side | string, PromotionOptions?]>([
    [/saved by Bob, has other changes to 'a'/, 'a: 1', { released: 'a: 2', draft: { content: 'a: 3' } }],
    [/other changes to extends/, { released: '', extends: ['x/a'] }, { draft: { extends: ['x/b'] } }],
    [/is invalid \(line 1\)/, 'a: 1', { draft: { content: '[', problem: 'line 1' } }, { overwrite: true }],
    [/conflicts with a newer release at 'b'/, 'a: 1', { draft: { conflicts: [{ path: 'b' }] } }],
    [/would also replace 'db.host'/, 'db: off', { draft: { content: 'db:\n  host: a' } }],
    [/would also replace 'db.key'/, 'db: off', `db:\n  key: ${secret}`, { prune: true }],
    [/has no release in 'dev'/, { draft: { content: 'a: 1' } }, 'a: 2'],
    [/is yaml in 'dev' and properties in 'prod'/, 'a: 1', { format: 'properties', released: 'a=2' }],
    [/'a' holds a secret/, 'a: 1', `a: ${secret}`, { paths: ['a'] }],
    [/a released value at 'typo'/, 'a: 1', 'a: 2', { paths: ['a', 'typo'] }],
  ])('is rejected with %s', (message, from, to, options = {}) => {
    expect(() => saved(from, to, options)).toThrow(message);
  });
});

describe('a public source in which the user has no role', () => {
  const { source, target } = pairOf('a: 1', { released: 'a: 2', extends: ['shop/private'] });
  const pair = { source: { ...source, isReadOnly: true as const }, target };

  it("does not replace the target's bases, because its own private ones are left out", () => {
    expect(() => planPromotion(pair)).toThrow(/needs the role viewer in 'dev'/);
  });

  it('still supplies the values that are named', () => {
    const { save } = planPromotion(pair, { paths: ['a'] });
    expect(save?.content).toContain('a: 1');
    expect(save).not.toHaveProperty('extends');
  });
});
