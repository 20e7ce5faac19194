import { appendFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { createClient } from '@conclave/client';
import { expect, it, onTestFinished } from 'vitest';
import { conclaveProgram, MemberProcess } from '../../members/member-process.js';
import { restoreMember } from '../../members/restore-member.js';
import { centerOf, fillCenter } from '../cluster/upgrade-center.js';
import { runCommand } from '../server/command.js';

const patience = { timeout: 60_000 };

// Without authentication, a reconnecting client sees the backup's revision in Status during the grace period.
it('keeps subscriptions and registrations across a restore, ends rollouts, and shows it in history', async () => {
  const member = await MemberProcess.create('conclave', { flags: ['--restore-grace=2s'] });
  const client = createClient({ endpoints: [member.url] });
  onTestFinished(async () => {
    await client.close({ drain: '1s' });
    await member.remove();
  });
  await member.startWithCenter();
  const center = centerOf({ url: member.ownUrl });
  await fillCenter(center);
  const billing = { app: 'shop', namespace: 'billing' };
  await center.release({ env: 'prod', documents: [billing], comment: 'Second' });
  const instance = createClient({
    endpoints: [member.url],
    config: { env: 'prod', app: 'shop', cache: false },
  });
  onTestFinished(() => instance.close({ drain: '1s' }));
  const modes: unknown[] = [];
  instance.config.document$('billing').subscribe(({ values }) => modes.push(values.get('mode')));
  await expect.poll(() => center.instances('prod'), patience).toHaveLength(1);
  await center.editDraft({ env: 'prod', ...billing }, { set: { mode: 'harmful' } });
  const { id } = await center.rollouts.start({
    env: 'prod',
    documents: [billing],
    plan: { steps: ['1'], bakeMs: 600_000 },
  });
  await expect.poll(() => modes.at(-1), patience).toBe('harmful');
  const messages: unknown[] = [];
  client.topics.subscribe('news', { after: 'beginning' }).subscribe({
    next: ({ text }) => messages.push(text),
    error: (error) => messages.push(error),
  });
  let addresses: string[] = [];
  client.services.instances$('billing').subscribe((all) => (addresses = all.map(({ address }) => address)));
  await client.topics.publish('news', 'saved');
  const file = join(member.directory, 'backup.db');
  for await (const { bytes } of client.cluster.snapshot()) appendFileSync(file, bytes);
  await center.rollouts.abort({ env: 'prod', id });
  await expect.poll(() => modes.at(-1), patience).toBeUndefined();
  const abortedAt = modes.length;
  await client.topics.publish('news', 'lost');
  await client.services.register('billing', { address: '10.0.0.7:3000' });
  await expect.poll(() => messages, patience).toEqual(['saved', 'lost']);

  await member.stop('SIGKILL');
  rmSync(member.dataDirectory, { recursive: true });
  await restoreMember(member, file);
  await member.start();
  await client.ready({ timeout: '60s' });
  const { entries: config } = await client.kv.range('/conclave/config/', { prefix: true });
  expect(config.filter(({ key }) => key.includes('/gray/'))).toEqual([]);
  const cursor = await client.topics.publish('news', 'restored');
  await expect.poll(() => messages, patience).toEqual(['saved', 'lost', 'restored']);
  const registered = async (): Promise<unknown> => {
    const { entries } = await client.kv.range('', { prefix: true });
    return [entries.some(({ text }) => text.includes('10.0.0.7:3000')), addresses];
  };
  await expect.poll(registered, patience).toEqual([true, ['10.0.0.7:3000']]);
  const metrics = await (await fetch(`${member.ownUrl}/metrics`)).text();
  const revision = /^etcd_debugging_mvcc_current_revision (\d+)$/m.exec(metrics)?.[1] ?? 0;
  expect(BigInt(revision)).toBeGreaterThanOrEqual(cursor);

  const draft = async (): Promise<unknown> =>
    (await center.namespace({ env: 'prod', ...billing })).draft?.content;
  await expect.poll(draft, patience).toContain('harmful');
  expect(await center.rollouts.get({ env: 'prod', id })).toMatchObject({ state: 'aborted' });
  expect(modes.slice(abortedAt)).not.toContain('harmful');

  await center.editDraft({ env: 'prod', ...billing }, { set: { 'retry.max': 5 } });
  await center.release({ env: 'prod', documents: [billing], comment: 'Third' });
  const history = [conclaveProgram, 'config', 'history', 'shop/billing', '--env=prod'];
  const { stdout } = await runCommand(process.execPath, history, {
    environment: { CONCLAVE_CENTER_URL: member.ownUrl },
  });
  expect(stdout.toString()).toMatch(
    /Third\n- .* store restored from the backup of \d{4}-.* undone\n2 .*Second\n/,
  );
  const olderThan = async (before: string): Promise<unknown> =>
    (await center.releases({ env: 'prod', ...billing }, { before })).map(
      ({ storeRestores }) => storeRestores?.length,
    );
  expect([await olderThan('3'), await olderThan('2')]).toEqual([[1, undefined], [undefined]]);
});
