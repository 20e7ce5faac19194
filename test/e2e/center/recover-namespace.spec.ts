import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { copyFileSync, mkdtempSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { CenterClient } from '@conclave/center-api';
import { expect, it, onTestFinished } from 'vitest';
import { codeBlocks, textOf } from '../../docs/markdown.js';
import { conclaveProgram, freePorts } from '../../members/member-process.js';
import { CenterFixture } from './center-fixture.js';
import { startReceiver } from './webhook-receiver.js';

const billing = { env: 'prod', app: 'shop', namespace: 'billing' };
const author = { kind: 'person', name: 'Ann' } as const;
const password = 'the earlier password';

/** Saves a backup with authentication, two namespaces and an event that still waits for delivery. */
async function saveBackup(folder: string, webhookUrl: string): Promise<void> {
  const source = await CenterFixture.start('conclave');
  try {
    const center = new CenterClient({ url: source.url, author });
    await center.createEnv({ name: 'prod' });
    await center.createApp({ name: 'shop' });
    const documents = ['billing', 'mail'].map((namespace) => ({ app: 'shop', namespace }));
    for (const { namespace } of documents) {
      await center.createNamespace('shop', { name: namespace });
      await center.editDraft({ ...billing, namespace }, { set: { retries: 3 } });
    }
    await center.secrets.set(billing, [{ path: 'db.password', value: 'hunter2' }]);
    await center.webhooks.create({ name: 'ci', url: webhookUrl });
    await center.release({ env: 'prod', documents });
    await center.createAdministrator({ password });
    await center.enableAuthentication({ mayShutOut: 10 });
    const saved = await source.script(
      `conclave snapshot save ${folder}/backup.db --endpoints ${source.url} --user 'root:${password}'`,
    );
    expect(saved.code, saved.stderr).toBe(0);
    copyFileSync(join(source.member.dataDirectory, 'center/master.keys'), join(folder, 'master.keys'));
  } finally {
    await source.end();
  }
}

async function runPage(folder: string, centerUrl: string): Promise<string> {
  const [client, peer] = await freePorts(2);
  const blocks = await codeBlocks('docs/operations/backup.md', 'Recover one namespace');
  const page = blocks.map(textOf).join('\n');
  const script = page.replace(':32380', `:${peer}`).replace(':32379', `:${client}`);
  symlinkSync(conclaveProgram, join(folder, 'conclave'));
  const env = {
    PATH: `${folder}:${process.env['PATH']}`,
    CONCLAVE_CENTER_URL: centerUrl,
    COPY_USER: `root:${password}`,
  };
  const cleanup = `exec 2>&1; trap 'exit 1' TERM; trap '[ $? = 0 ] || { cat copy.log; kill $COPY_PID; }' EXIT`;
  const shell = spawn('sh', ['-ec', `${cleanup}\n${script}`], { cwd: folder, env });
  onTestFinished(() => void shell.kill());
  const [output] = await Promise.all([text(shell.stdout), once(shell, 'close')]);
  expect(shell.exitCode, output).toBe(0);
  return output;
}

it(
  'the runbook recovers a namespace with its secret, and sends no webhook',
  { timeout: 240_000 },
  async () => {
    const folder = mkdtempSync(join(tmpdir(), 'conclave-recovery-'));
    onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
    const receiver = await startReceiver();
    await saveBackup(folder, receiver.url);
    // Like a cluster after a purge, this one has none of the backup's data keys.
    const live = await CenterFixture.start('conclave');
    onTestFinished(() => live.end());
    receiver.ids.length = 0;

    expect(await runPage(folder, live.url)).not.toContain('hunter2');

    const center = new CenterClient({ url: live.url, author });
    expect(await center.secrets.reveal(billing, { path: 'db.password' })).toMatchObject({ value: 'hunter2' });
    const { entries } = await live.client().kv.range('/conclave/config/prod/shop/', { prefix: true });
    expect(entries.map((entry) => entry.text).join()).toContain('retries: 3');
    expect(entries.map(({ key }) => key).join()).not.toContain('/mail');
    expect(receiver.ids).toEqual([]);
  },
);
