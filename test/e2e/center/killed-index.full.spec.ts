import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { CenterClient } from '@conclave/center-api';
import { afterAll, expect, it, onTestFinished, vi } from 'vitest';
import { openTestCenter, person } from '../../../apps/center/src/testing/test-center.js';
import { Fixture } from '../../members/member-fixture.js';
import { targets } from '../../members/targets.js';
import { CenterProcess } from './center-process.js';
import { indexedRowsIn } from './indexed-rows-in.js';

/** Each round starts several processes, so this runs only in full test runs. */
const rounds = 50;
const ann = person('Ann');

const folder = mkdtempSync(join(tmpdir(), 'conclave-killed-'));
const toEnd: (() => Promise<void>)[] = [];
afterAll(async () => {
  for (const end of toEnd.reverse()) await end();
  rmSync(folder, { recursive: true });
});

async function isComplete(center: CenterProcess): Promise<void> {
  const client = new CenterClient({ url: center.url });
  const isThere = async (): Promise<boolean> => {
    const { found, isIndexing } = await client.search({ text: 'round' });
    return !isIndexing && found.length > 0;
  };
  await expect.poll(isThere, { timeout: 30_000 }).toBe(true);
}

/** Leaves out the position. Writes that change no row move it only now and then, so it can differ between correct indexes. */
async function contentOf(file: string): Promise<readonly string[]> {
  return (await indexedRowsIn(join(folder, file))).filter((row) => !row.startsWith('index_position '));
}

it.each(targets)(
  'an index has no gap and no double, however often center and member are killed: %s',
  async (kind) => {
    const fixture = await Fixture.start(kind);
    toEnd.push(() => fixture.end());
    const writer = await openTestCenter(fixture.client(), { wall: () => Date.now() });
    toEnd.push(() => writer.close());
    await writer.catalogue.createEnv(ann, { name: 'dev' });
    await writer.catalogue.createApp(ann, { name: 'shop' });
    await writer.catalogue.createNamespace(ann, 'shop', { name: 'billing' });
    const name = { env: 'dev', app: 'shop', namespace: 'billing' };
    const release = async (text: string): Promise<void> => {
      const { draft } = await writer.drafts.read(ann, name);
      await writer.drafts.save(ann, name, { content: `${text}: round\n`, seen: draft?.revision ?? '0' });
      await writer.releases.release(ann, { env: 'dev', documents: [name], comment: text });
    };
    const flags = ['--database', join(folder, `${kind}.sqlite`)];
    for (let round = 0; round < rounds; round += 1) {
      const center = await CenterProcess.start(fixture.address, flags);
      for (let each = 0; each < 10 + (round % 7); each += 1) await release(`r${round}-${each}`);
      await center.end('SIGKILL');
      if (round % 2 === 1) await fixture.crashAndRestart();
    }
    const [followed, fresh] = await Promise.all([
      CenterProcess.start(fixture.address, flags),
      CenterProcess.start(fixture.address, ['--database', join(folder, `${kind}-new.sqlite`)]),
    ]);
    onTestFinished(async () => void (await Promise.all([followed.end(), fresh.end()])));
    await Promise.all([followed, fresh].map(isComplete));
    // The verdict of the last release can still add an audit entry.
    await vi.waitFor(async () => {
      const rows = await contentOf(`${kind}.sqlite`);
      expect(rows.length).toBeGreaterThan(10 * rounds);
      expect(rows).toEqual(await contentOf(`${kind}-new.sqlite`));
    });
  },
  30 * 60_000,
);
