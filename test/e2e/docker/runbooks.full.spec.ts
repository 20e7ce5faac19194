import { copyFileSync, chmodSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type ClientOptions, createClient } from '@conclave/client';
import { formatConnectionUrl } from '@conclave/config-model';
import { shellLines } from '../../docs/markdown.js';
import { useSamples } from '../../docs/samples.js';
import { hasProgram, repositoryRoot } from '../../members/member-process.js';
import { keyPrefix, LockWriter, lockWriterSource } from '../../production/lock-writer.js';
import { RunningCommand } from '../server/running-command.js';
import { members } from './compose-file.js';
import { LocalCompose } from './local-compose.js';
import { LocalContainers } from './local-containers.js';
import { LocalHelm } from './local-helm.js';

const samples = await useSamples('containers-runbooks');
const password = 'a-long-root-password';
const commandsWith = (text: string): string[] => shellLines(samples.take(text).code);

async function prepare(containers: LocalContainers, hosts: readonly string[]): Promise<void> {
  containers.sandbox.installServer(containers.image);
  await containers.addHosts(hosts);
}

function startApp({ sandbox }: LocalContainers, url: string): Promise<LockWriter> {
  const file = join(sandbox.writable('app'), 'lock-writer.mjs');
  writeFileSync(file, lockWriterSource);
  symlinkSync(join(repositoryRoot, 'node_modules'), join(sandbox.root, 'app/node_modules'));
  return LockWriter.of(
    new RunningCommand(process.execPath, [file, '15s'], { CONCLAVE_URL: url, NODE_ENV: undefined }),
  );
}

async function keysAt(options: ClientOptions): Promise<string[]> {
  await using client = createClient({ ...options, requestTimeout: '30s' });
  return (await client.kv.range(keyPrefix, { prefix: true })).entries.map(({ key }) => key);
}

/** Runs a runbook, and checks that the application continues with all that it had written before. */
async function expectKept(
  app: LockWriter,
  keys: () => Promise<string[]>,
  runbook: () => Promise<void>,
): Promise<void> {
  const { written } = app;
  await runbook();
  await app.expectHigherToken();
  expect(await keys()).toEqual(expect.arrayContaining(written));
}

describe('the runbooks for Compose', { timeout: 600_000 }, () => {
  let compose: LocalCompose;
  let app: LockWriter;
  const endpointOf = (name: string): string => `http://${compose.containers.address(name, 2379)}`;
  const keys = (name = 'conclave-3'): Promise<string[]> => keysAt({ endpoints: [endpointOf(name)] });

  beforeAll(async () => {
    compose = new LocalCompose(new LocalContainers(), password);
    await prepare(compose.containers, members);
    await compose.run('docker compose up -d');
    app = await startApp(compose.containers, formatConnectionUrl({ endpoints: members.map(endpointOf) }));
  });
  afterAll(async () => {
    await app?.stop();
    await compose.remove();
  });

  it('replace a volume, and lose neither a write nor the lock', async () => {
    await compose.run(...commandsWith('member remove conclave-3'));
    expect(app.tokens).toHaveLength(1);
    await expectKept(app, keys, () => app.expectProgress());
  });

  it('recover from quorum loss', () =>
    expectKept(app, keys, async () => {
      // After a linearizable read, the survivor has every acknowledged write.
      await keys('conclave-1');
      await compose.run(...commandsWith('CONCLAVE_RECOVER_MEMBER'));
      const [, ...rejoin] = commandsWith('member remove conclave-3');
      await compose.run(...rejoin.map((line) => line.replaceAll('-3', '-2')), ...rejoin);
    }));

  it('restore a file on a new host', () =>
    expectKept(app, keys, async () => {
      const { containers } = compose;
      const file = join(containers.sandbox.root, 'restore.db');
      copyFileSync(
        join(containers.volume('backups'), await containers.newBackupIn('backups', 'conclave-1')),
        file,
      );
      chmodSync(file, 0o644);
      await compose.stop(...members);
      containers.deleteVolume('backups');
      const steps = samples.takeAll(({ code }) =>
        /restore\.db|--entrypoint ls|^docker compose up -d$/.test(code),
      );
      await compose.run(...steps.flatMap(({ code }) => shellLines(code)));
    }));
});

describe.skipIf(!hasProgram('helm'))('the runbooks for Helm, with TLS', { timeout: 600_000 }, () => {
  let helm: LocalHelm;
  let app: LockWriter;
  const ca = (): string => readFileSync(join(helm.containers.volume('peer'), 'ca.crt'), 'utf8');
  const endpointOf = (pod: string): string =>
    `https://${helm.containers.address(helm.container(pod).host, 2379)}`;
  const keys = (pod = 'conclave-2'): Promise<string[]> =>
    keysAt({ endpoints: [endpointOf(pod)], tls: { ca: ca() } });

  beforeAll(async () => {
    const tls = { clientSecret: 'client', peerSecret: 'peer' };
    helm = new LocalHelm(new LocalContainers(), password, {
      tls,
      requireAuth: false,
      extraArgs: ['--restore-grace=0s'],
    });
    await prepare(
      helm.containers,
      helm.pods.map((pod) => helm.container(pod).host),
    );
    await helm.containers.fillWithCertificates('client', 'peer');
    await helm.run(`kubectl delete pod ${helm.pods.join(' ')}`);
    await helm.ready(...helm.pods);
    await helm.run('helm upgrade conclave docker/helm/conclave --reuse-values --set clusterState=existing');
    app = await startApp(
      helm.containers,
      formatConnectionUrl({ endpoints: helm.pods.map(endpointOf), ca: [ca()] }),
    );
  });
  afterAll(async () => {
    await app?.stop();
    await helm.remove();
  });

  it('replace a disk, and lose neither a write nor the lock', async () => {
    await helm.run(...commandsWith('member remove conclave-2'));
    expect(app.tokens).toHaveLength(1);
    await expectKept(app, keys, () => app.expectProgress());
  });

  it('recover from quorum loss', () =>
    expectKept(app, keys, async () => {
      await keys('conclave-0');
      await helm.run(...commandsWith('--recover-member'));
      const rejoin = commandsWith('member remove conclave-2').slice(-2);
      await helm.run(...rejoin.map((line) => line.replaceAll('conclave-2', 'conclave-1')), ...rejoin);
    }));
});
