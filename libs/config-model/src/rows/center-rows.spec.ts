import { describe, expect, it } from 'vitest';
import {
  auditKey,
  auditKeysUntil,
  appKey,
  draftKey,
  envKey,
  namespaceKey,
  parseCenterKey,
  trialKey,
} from '../keyspace/center-keys.js';
import { type Actor, type ChangeNotes } from './actor.js';
import { decodeAudit, encodeAudit } from './audit-row.js';
import { decodeApp, decodeEnv, decodeNamespace, encodeCatalogueRow } from './catalogue-rows.js';
import { decodeDraft, type DraftRow, encodeDraft } from './draft-row.js';
import { documentRows, publicationRows, type PublishedDocument, requestBytesMax } from './publication.js';
import { decodeCurrent } from './current-row.js';
import { decodeRelease, encodeRelease, type ReleaseRow } from './release-row.js';
import { decodeTrial, encodeTrial, type TrialRow } from './trial-row.js';

const ann: Actor = { kind: 'person', name: 'Ann', verified: false };
const pipeline: Actor = { kind: 'program', name: 'pipeline', verified: true };
const changes: ChangeNotes = new Map([
  ['retry.max', { by: ann, at: 5 }],
  ['__proto__', { by: pipeline, at: 6 }],
]);

describe('rows of the config center', () => {
  it('keep everything', () => {
    const draft: DraftRow = {
      basedOn: 2n ** 63n,
      format: 'yaml',
      extends: [{ app: 'base', namespace: 'Public Defaults' }],
      content: 'a: 1\n',
      changes,
      savedAt: 7,
      savedBy: ann,
    };
    expect(decodeDraft(encodeDraft(draft))).toEqual(draft);
    const empty = { ...draft, basedOn: 0n, extends: [], changes: new Map() };
    expect(decodeDraft(encodeDraft(empty))).toEqual(empty);
    const made = { createdAt: 1, createdBy: ann };
    const app = { ...made, description: 'Sells things' };
    expect(decodeApp(encodeCatalogueRow(app))).toEqual(app);
    expect(decodeApp(encodeCatalogueRow(made))).toEqual(made);
    const env = { ...made, order: -1, production: true };
    expect(decodeEnv(encodeCatalogueRow(env))).toEqual(env);
    const namespace = { ...made, format: 'properties' as const, public: true };
    expect(decodeNamespace(encodeCatalogueRow(namespace))).toEqual(namespace);
    const audit = {
      at: 9,
      by: pipeline,
      action: 'released',
      env: 'prod',
      app: 'shop',
      namespace: 'billing',
      releases: new Map([['shop/billing', 2n ** 62n]]),
      comment: 'why',
    };
    expect(decodeAudit(encodeAudit(audit))).toEqual(audit);
    const trial = { at: 9, by: ann, action: 'trial-ended', app: 'shop', instance: 'pod-1' };
    const ended = { ...trial, drafts: ['shop/billing'], reason: 'time-over' };
    expect(decodeAudit(encodeAudit(ended))).toEqual(ended);
    const row: TrialRow = {
      app: 'shop',
      instance: 'pod-1',
      drafts: new Map([['shop/billing', 12n]]),
      startedAt: 1,
      until: 2,
      by: ann,
    };
    expect(decodeTrial(encodeTrial(row))).toEqual(row);
    expect(decodeAudit(encodeAudit({ at: 9, by: ann, action: 'x' }))).toEqual({
      at: 9,
      by: ann,
      action: 'x',
    });
  });

  it('let releases tell who changed what, and what was released with them', () => {
    const release: ReleaseRow = {
      number: 7n,
      sha256: 'ab'.repeat(32),
      format: 'text',
      extends: [],
      content: 'x',
      author: 'Ann',
      comment: '',
      createdAt: 1,
      basedOn: 6n,
      by: ann,
      group: new Map([
        ['shop/billing', 7n],
        ['shop/limits', 3n],
      ]),
      restores: 4n,
      changes,
    };
    expect(decodeRelease(encodeRelease(release))).toEqual(release);
  });

  it.each([
    [
      '{"version":1,"at":1,"action":"x","by":{"kind":"god","name":"a","verified":true}}',
      /'by' is not an actor/,
    ],
    ['{"version":1,"at":1,"action":"x","by":{"kind":"person","name":"a"}}', /'by' is not an actor/],
    [
      '{"version":1,"at":1,"action":"x","by":{"kind":"person","name":"a","verified":true},"releases":{"a/b":1}}',
      /'releases\.a\/b' is not a decimal string/,
    ],
    ['{"version":2}', /upgrade/],
  ])('refuse what is no row: %s', (text, message) => {
    expect(() => decodeAudit(text)).toThrow(message);
  });
});

describe('keys of the config center', () => {
  it('come back as what they stand for', () => {
    const id = { env: 'prod', app: 'Shop Front', namespace: 'billing' };
    expect(parseCenterKey(draftKey(id))).toEqual({ kind: 'draft', id });
    expect(parseCenterKey(appKey('ü'))).toEqual({ kind: 'app', app: 'ü' });
    expect(parseCenterKey(envKey('prod'))).toEqual({ kind: 'env', env: 'prod' });
    expect(parseCenterKey(namespaceKey({ app: 'a', namespace: 'b/c' }))).toEqual({
      kind: 'namespace',
      ref: { app: 'a', namespace: 'b/c' },
    });
    expect(parseCenterKey(auditKey(12, '0badcafe'))).toEqual({
      kind: 'audit',
      entry: '00000000000000000012-0badcafe',
    });
    expect(parseCenterKey(trialKey('prod', '0badcafe'))).toEqual({
      kind: 'trial',
      env: 'prod',
      trial: '0badcafe',
    });
    expect(parseCenterKey('/conclave/config/a/b/c/current')).toBeUndefined();
    expect(() => parseCenterKey('/conclave/drafts/a/b')).toThrow(/has 2 names/);
  });

  it('sort audit entries by time', () => {
    expect(auditKey(9, 'ffffffff') < auditKeysUntil(10)).toBe(true);
    expect(auditKey(10, '00000000') > auditKeysUntil(10)).toBe(true);
  });
});

describe('the rows of one release', () => {
  const document = (namespace: string, content: string): PublishedDocument => ({
    id: { env: 'dev', app: 'shop', namespace },
    number: 2n,
    basedOn: 1n,
    format: 'text',
    content,
    sha256: '00'.repeat(32),
  });
  const about = { author: 'Ann', comment: '', createdAt: 0, by: ann };

  it('name everything that is released with a document, with its number', () => {
    const [billing, limits] = documentRows([document('billing', 'a'), document('limits', 'b')], about);
    expect(decodeRelease(billing?.release.value ?? '').group).toEqual(
      new Map([
        ['shop/billing', 2n],
        ['shop/limits', 2n],
      ]),
    );
    expect(decodeCurrent(limits?.current.value ?? '')).toMatchObject({ content: 'b', group: [{}, {}] });
    expect(decodeCurrent(limits?.reference.value ?? '').content).toBeUndefined();
    const [alone] = documentRows([document('billing', 'a')], about);
    expect(decodeRelease(alone?.release.value ?? '').group).toBeUndefined();
  });

  it('hold the content twice only as long as the encoded request has room for it', () => {
    // A quote takes two bytes in JSON.
    const fitting = '"'.repeat(requestBytesMax / 4 - 500);
    const contentOf = (content: string): string | undefined =>
      decodeCurrent(publicationRows([document('billing', content)], about)[1]?.value ?? '').content;
    expect(contentOf(fitting)).toBe(fitting);
    expect(contentOf(`${fitting}${'"'.repeat(500)}`)).toBeUndefined();
  });
});
