import { type ConclaveClient, MaybeAppliedError, type TxnBuilder } from '@conclave/client';
import { type FakeConclave, fakeConclave } from '@conclave/client/testing';
import {
  type Actor,
  centerPrefixes,
  currentKey,
  decodeAudit,
  decodeCurrent,
  decodeDraft,
  decodeRelease,
  draftKey,
  type DraftRow,
  encodeDraft,
  grayKey,
  encodeGray,
  type NamespaceId,
  releaseKey,
} from '@conclave/config-model';
import { beforeEach, describe, expect, it } from 'vitest';
import { releasesPrefix } from '../../platform/namespace/stored-namespace.js';
import { readInForce } from './in-force.js';
import { Publisher } from './publisher.js';
import { type DocumentToRelease, ReleaseConflictError, ReleaseRefusedError } from './release-request.js';

const ann: Actor = { kind: 'person', name: 'Ann', verified: false };
const billing: NamespaceId = { env: 'prod', app: 'shop', namespace: 'billing' };
const limits: NamespaceId = { ...billing, namespace: 'limits' };

let conclave: FakeConclave;
let client: ConclaveClient;
let publisher: Publisher;

beforeEach(() => {
  conclave = fakeConclave();
  client = conclave.client();
  publisher = new Publisher(client, {
    wall: () => conclave.clock.wall(),
    history: { releases: 3, auditDays: 1 },
  });
});

async function document(
  id: NamespaceId,
  content: string,
  more: Partial<DocumentToRelease> = {},
): Promise<DocumentToRelease> {
  const [inForce] = await readInForce(client, [id]);
  return { id, format: 'text', content, extends: [], seenCurrent: inForce!.revision, ...more };
}

async function release(...documents: readonly DocumentToRelease[]): Promise<readonly bigint[]> {
  const { numbers } = await publisher.release({ documents, by: ann, comment: '' });
  return [...numbers.values()];
}

const textAt = async (key: string): Promise<string | undefined> => (await client.kv.get(key))?.text;
const contentOf = async (id: NamespaceId): Promise<string | undefined> =>
  decodeCurrent((await textAt(currentKey(id)))!).content;
const releasesOf = async (id: NamespaceId): Promise<readonly string[]> =>
  (await client.kv.range(releasesPrefix(id), { prefix: true })).entries.map(
    ({ text }) => decodeRelease(text).content,
  );
const draft = (content: string): DraftRow => ({
  basedOn: 0n,
  format: 'text',
  extends: [],
  content,
  changes: new Map([['', { by: ann, at: 0 }]]),
  savedAt: 0,
  savedBy: ann,
});

describe('a release', () => {
  it('puts all documents in force at one revision, with their releases, and an entry in the audit', async () => {
    await release(await document(billing, 'a'));
    const { revision, numbers } = await publisher.release({
      documents: [await document(billing, 'b'), await document(limits, 'c')],
      by: ann,
      comment: 'why',
    });
    expect([...numbers]).toEqual([
      ['shop/billing', 2n],
      ['shop/limits', 1n],
    ]);
    const { entries } = await client.kv.range('/conclave/', { prefix: true });
    const written = entries.filter(({ modRevision }) => modRevision === revision).map(({ key }) => key);
    expect(written).toHaveLength(5);
    const audit = entries
      .filter(({ key }) => key.startsWith(centerPrefixes.audit))
      .map(({ text }) => decodeAudit(text));
    const told = audit.find(({ comment }) => comment === 'why');
    expect(told).toMatchObject({ action: 'released', by: ann, env: 'prod', releases: numbers });
    expect(decodeRelease((await textAt(releaseKey(billing, 2n)))!)).toMatchObject({
      basedOn: 1n,
      group: numbers,
    });
  });

  it('is refused as a whole when one of its namespaces was released since its author looked', async () => {
    const seen = [await document(billing, 'a'), await document(limits, 'b')];
    await release(await document(limits, 'theirs'));
    const refused = release(...seen);
    await expect(refused).rejects.toThrow(ReleaseConflictError);
    await expect(refused).rejects.toThrow(/nothing was released: shop\/limits \(released\)/);
    expect(await client.kv.get(currentKey(billing))).toBeNull();
  });

  it('deletes the draft that its author saw, and keeps the changes that were left out', async () => {
    await client.kv.put(draftKey(billing), encodeDraft(draft('a')));
    const seen = (await client.kv.get(draftKey(billing)))!.modRevision;
    const stale = document(billing, 'a', { draft: { seen: seen - 1n, rest: undefined } });
    await expect(release(await stale)).rejects.toThrow(/shop\/billing \(edited\)/);
    await release(await document(billing, 'a', { draft: { seen, rest: draft('rest') } }));
    const rest = (await client.kv.get(draftKey(billing)))!;
    expect(decodeDraft(rest.text).content).toBe('rest');
    await release(await document(billing, 'b', { draft: { seen: rest.modRevision, rest: undefined } }));
    expect(await client.kv.get(draftKey(billing))).toBeNull();
  });

  it('keeps the configured number of releases, those that a gray release needs, and the recent audit', async () => {
    for (const text of ['1', '2', '3', '4', '5']) await release(await document(billing, text));
    expect(await releasesOf(billing)).toEqual(['2', '3', '4', '5']);
    const head = { release: 3n, sha256: '00'.repeat(32), format: 'text' as const, extends: [], group: [] };
    const gray = { ...head, content: undefined, priority: 0, match: { instances: ['pod-1'] } };
    await client.kv.put(grayKey(billing, 'canary'), encodeGray(gray));
    await conclave.advance('30h');
    for (const text of ['6', '7', '8']) await release(await document(billing, text));
    expect(await releasesOf(billing)).toEqual(['3', '4', '5', '6', '7', '8']);
    expect((await client.kv.range(centerPrefixes.audit, { prefix: true })).entries).toHaveLength(3);
  });

  it('refuses invalid and too large documents, and writes nothing', async () => {
    const one = await document(billing, 'a');
    await expect(release()).rejects.toThrow(/nothing to release/);
    await expect(release(one, one)).rejects.toThrow(/named twice/);
    const many = Array.from({ length: 26 }, (_, at) => ({ ...one, id: { ...billing, namespace: `n${at}` } }));
    await expect(release(...many)).rejects.toThrow(/limit of 25/);
    await expect(release({ ...one, content: '\u0001'.repeat(300_000) })).rejects.toThrow(ReleaseRefusedError);
    expect((await client.kv.range('/conclave/', { prefix: true })).entries).toHaveLength(0);
  });
});

describe('a release that is too large for one request', () => {
  const large = (letter: string): string => letter.repeat(500_000);
  const ids = Array.from({ length: 4 }, (_, at) => ({ ...billing, namespace: `n${at}` }));

  it('writes the documents before, and puts them in force together by reference', async () => {
    await release(...(await Promise.all(ids.map((id) => document(id, large('a'))))));
    const currents = await Promise.all(ids.map((id) => client.kv.get(currentKey(id))));
    expect(new Set(currents.map((entry) => entry!.modRevision)).size).toBe(1);
    expect(decodeCurrent(currents[0]!.text)).toMatchObject({ release: 1n, content: undefined });
    await conclave.advance('10m');
    expect(await releasesOf(ids[0]!)).toEqual([large('a')]);
  });

  it('leaves nothing behind when it is never put in force', async () => {
    const documents = await Promise.all(ids.map((id) => document(id, large('a'))));
    const seen = { seen: 99n, rest: undefined };
    await expect(release({ ...documents[0]!, draft: seen }, ...documents.slice(1))).rejects.toThrow(/edited/);
    const [staged] = (await client.kv.range(releasesPrefix(ids[0]!), { prefix: true })).entries;
    expect(staged?.lease).not.toBe(0n);
    expect(await release(await document(ids[0]!, 'next'))).toEqual([2n]);
    await conclave.advance('2m');
    expect(await releasesOf(ids[0]!)).toEqual(['next']);
    expect(await contentOf(ids[0]!)).toBe('next');
  });
});

describe('releases at the same time', () => {
  it('succeed once, and the others are refused', async () => {
    const seen = await document(billing, 'x');
    const outcomes = await Promise.allSettled(
      ['a', 'b', 'c'].map((content) => release({ ...seen, content })),
    );
    expect(outcomes.filter(({ status }) => status === 'fulfilled')).toHaveLength(1);
    expect(await releasesOf(billing)).toEqual([await contentOf(billing)]);
  });

  it('is known to be in force when only its answer was lost', async () => {
    const kv = Object.assign(Object.create(client.kv) as ConclaveClient['kv'], {
      txn: () => withoutAnswers(client.kv.txn()),
    });
    const lossy = new Publisher({ kv, leases: client.leases }, { wall: () => 0 });
    const documents = [await document(billing, 'a')];
    const { revision } = await lossy.release({ documents, by: ann, comment: '' });
    expect((await client.kv.get(currentKey(billing)))?.modRevision).toBe(revision);
  });
});

/** Applies every transaction with conditions, but loses its answer. */
function withoutAnswers(txn: TxnBuilder): TxnBuilder {
  const commit = txn.commit.bind(txn);
  return Object.assign(txn, {
    commit: async () => {
      const result = await commit();
      if (txn.toRequest().compare.length > 0) throw new MaybeAppliedError('the answer was lost');
      return result;
    },
  });
}
