import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { copyFileSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { expect, it, onTestFinished } from 'vitest';
import { password, startFixture } from '../../behavior/behavior-fixture.js';
import { useSamples } from '../../docs/samples.js';
import { conclaveProgram, freePorts } from '../../members/member-process.js';
import { startReceiver } from './webhook-receiver.js';

const samples = await useSamples('backup-namespace');
const billing = { env: 'prod', app: 'shop', namespace: 'billing' };

/** Saves a backup with authentication, two namespaces and an event that still waits for delivery. */
async function saveBackup(folder: string, webhookUrl: string): Promise<void> {
  const source = await startFixture({ isOnDisk: true });
  const center = source.api;
  const documents = ['billing', 'mail'].map((namespace) => ({ app: 'shop', namespace }));
  for (const { namespace } of documents)
    await source.run(`config set shop/${namespace} retries=3 --create --env prod`);
  await center.secrets.set(billing, [{ path: 'db.password', value: 'hunter2' }]);
  await center.webhooks.create({ name: 'ci', url: webhookUrl });
  await center.release({ env: 'prod', documents });
  await source.enableAuthentication();
  await source.run(`snapshot save ${folder}/backup.db --user root:${password}`);
  copyFileSync(join(source.member.dataDirectory, 'center/master.keys'), join(folder, 'master.keys'));
  await source.end();
}

async function runPage(folder: string, centerUrl: string): Promise<string> {
  const [client, peer] = await freePorts(2);
  const page = samples
    .takeAll()
    .map(({ code }) => code)
    .join('\n');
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

it('the runbook recovers a namespace with its secret, and sends no webhook', async () => {
  // Like a cluster after a purge, this one has none of the backup's data keys.
  const live = await startFixture();
  const folder = live.folder();
  const receiver = await startReceiver();
  await saveBackup(folder, receiver.url);
  receiver.ids.length = 0;

  expect(await runPage(folder, live.url)).not.toContain('hunter2');

  expect(await live.api.secrets.reveal(billing, { path: 'db.password' })).toMatchObject({ value: 'hunter2' });
  const { entries } = await live.client().kv.range('/conclave/config/prod/shop/', { prefix: true });
  expect(entries.map((entry) => entry.text).join()).toContain('retries: 3');
  expect(entries.map(({ key }) => key).join()).not.toContain('/mail');
  expect(receiver.ids).toEqual([]);
});
