import { spawn } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { CenterClient } from '@conclave/center-api';
import { type ConclaveClient, createClient } from '@conclave/client';
import { auditKey, decodeTombstone, encodeTombstone, tombstoneKey } from '@conclave/config-model';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { MemberCluster } from '../../members/member-cluster.js';
import { type MemberProcess, repositoryRoot } from '../../members/member-process.js';
import { canShiftClocks, ShiftedClock } from './shifted-clock.js';

const day = 86_400;
const patience = { timeout: 60_000, interval: 200 };
const app = (name: string) => ({ kind: 'app', app: name }) as const;

describe.skipIf(!canShiftClocks())('one of three members has a wrong clock', { timeout: 120_000 }, () => {
  let clock: ShiftedClock;
  let cluster: MemberCluster;
  let wrong: MemberProcess;
  let center: CenterClient;
  let client: ConclaveClient;

  beforeAll(async () => {
    clock = new ShiftedClock();
    clock.shift(-40 * day);
    cluster = await MemberCluster.create('conclave', 3, { flags: ['--auto-compaction-retention=1h'] });
    wrong = cluster.members[0];
    wrong.environment = clock.environment;
    await cluster.start();
    center = new CenterClient({ url: wrong.url, author: { kind: 'person', name: 'Ann' } });
    client = createClient({
      endpoints: [wrong.url],
      scope: 'app',
      config: { app: 'shop', env: 'dev', cache: false },
    });
  }, 120_000);

  afterAll(async () => {
    await client.close();
    await cluster.remove();
    clock.remove();
  });

  const count = async (prefix: string) => (await client.kv.range(prefix, { prefix: true })).entries.length;

  /** A pass takes the apps in the order of their names, so it has checked the others when this one is gone. */
  async function purgeDueApp(name: string): Promise<void> {
    await center.createApp({ name });
    await center.lifecycle.delete(app(name));
    const key = tombstoneKey(app(name));
    const row = decodeTombstone((await client.kv.get(key))!.text);
    await client.kv.put(key, encodeTombstone({ ...row, purgeAt: Date.now() - 60_000 }));
    await expect.poll(() => count(key), patience).toBe(0);
  }

  it('sets and checks purge dates by the median, after a jump and after a restart', async () => {
    await center.createApp({ name: 'kept' });
    const { purgeAt = 0 } = await center.lifecycle.delete(app('kept'));
    expect((purgeAt - Date.now()) / 1_000 / day).toBeCloseTo(30, 1);
    clock.shift(400 * day);
    await purgeDueApp('old');
    await wrong.stop();
    await wrong.start();
    await purgeDueApp('older');
    expect(await center.lifecycle.deleted()).toMatchObject([{ object: app('kept'), state: 'waiting' }]);
  });

  it('finds none of its history expired after that restart', () => {
    const text = readFileSync(join(wrong.dataDirectory, 'member/compaction.json'), 'utf8');
    const { samples } = JSON.parse(text) as { samples: { at: number }[] };
    expect(Math.abs(Date.now() - samples[0].at)).toBeLessThan(3_600_000);
  });

  it('prunes no audit entry with a release', async () => {
    const key = auditKey(Date.now() - 1_000 * day, '00000000');
    const [entry] = (await client.kv.range('/conclave/audit/', { prefix: true })).entries;
    await client.kv.put(key, entry.text);
    const name = { env: 'dev', app: 'shop', namespace: 'main' };
    await center.createEnv({ name: 'dev' });
    await center.createApp({ name: 'shop' });
    await center.createNamespace('shop', { name: 'main' });
    await center.saveDraft(name, { content: 'a: 1\n', seen: '0' });
    await center.release({ env: 'dev', documents: [{ app: 'shop', namespace: 'main' }] });
    expect(await count(key)).toBe(1);
  });

  it('runs the jobs of a NestJS application on that machine once, and not early', async () => {
    const program = join(repositoryRoot, 'test/dist/robustness/clocks/scheduled-app.js');
    const child = spawn(process.execPath, [program, wrong.url], {
      env: { ...process.env, ...clock.environment },
    });
    onTestFinished(() => void child.kill('SIGKILL'));
    let output = '';
    for (const stream of [child.stdout, child.stderr])
      stream.on('data', (chunk) => (output += String(chunk)));
    for (const kind of ['once', 'leader']) {
      const times = () =>
        [...output.matchAll(new RegExp(`ran ${kind} (\\d+)`, 'g'))].map(([, at]) => Number(at));
      await expect.poll(() => times().length, patience).toBeGreaterThan(2);
      expect(Math.max(...times())).toBeLessThan(Date.now() + 1_000);
      expect(times()).toEqual([...new Set(times())]);
    }
    expect(output).toContain('synchronize the clocks with NTP');
  });

  it('deletes only the messages that have expired by the median', async () => {
    await client.topics.publish('kept', 'a');
    await client.topics.publish('quiet', 'a', { keep: '2s' });
    const messages = (topic: string) => count(`/conclave/scopes/dev/shop/topics/${topic}/messages/`);
    await expect.poll(() => messages('quiet'), patience).toBe(0);
    expect(await messages('kept')).toBe(1);
  });

  it('shows the offset only in the metric of that member', async () => {
    const daysOf = async (url: string) => {
      const text = await (await fetch(`${url}/metrics`)).text();
      return Math.round(
        Math.abs(Number(/^conclave_server_clock_offset_seconds (.+)$/m.exec(text)?.[1])) / day,
      );
    };
    await expect.poll(() => Promise.all(cluster.urls.map(daysOf)), patience).toEqual([400, 0, 0]);
  });
});
