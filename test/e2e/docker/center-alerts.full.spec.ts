import { spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { CenterClient } from '@conclave/center-api';
import { decodeMasterRow, encodeMasterRow, masterRowKey } from '@conclave/config-model';
import { expect, it, onTestFinished } from 'vitest';
import { jobRecord } from '../../../apps/center/src/testing/job-records.js';
import { WebhookReceiver } from '../../../apps/center/src/testing/webhook-receiver.js';
import { freePorts, hasProgram } from '../../members/member-process.js';
import { CenterProcess } from '../center/center-process.js';
import { Retries } from '../center/retries.js';
import { ClusterFixture } from '../cluster/cluster-fixture.js';
import { parseExposition } from '../server/exposition.js';
import { centerAlertRules } from './alert-rules.js';

const canRun = ['prometheus', 'etcd'].every(hasProgram);
const patience = { timeout: 90_000, interval: 500 };
const env = 'prod';
const preflight = { override: 'tests the alerts' };

type Query = (expression: string) => Promise<Record<string, string>[]>;

/** Runs the shipped expressions, with a delay of one second. */
async function startPrometheus(folder: string, members: string[], standalone: string): Promise<Query> {
  const rules = centerAlertRules.map((rule) => ({ ...rule, for: '1s' }));
  writeFileSync(join(folder, 'rules.yml'), JSON.stringify({ groups: [{ name: 'center', rules }] }));
  const config = {
    global: { scrape_interval: '1s', evaluation_interval: '1s' },
    rule_files: ['rules.yml'],
    scrape_configs: [
      { job_name: 'conclave', static_configs: [{ targets: members }] },
      {
        job_name: 'conclave-etcd',
        static_configs: [{ targets: [standalone], labels: { standalone: 'center' } }],
      },
    ],
  };
  writeFileSync(join(folder, 'prometheus.yml'), JSON.stringify(config));
  const address = `127.0.0.1:${(await freePorts(1))[0]}`;
  const flags = [
    '--config.file=prometheus.yml',
    '--storage.tsdb.path=data',
    `--web.listen-address=${address}`,
  ];
  const child = spawn('prometheus', flags, { cwd: folder, stdio: 'ignore' });
  onTestFinished(async () => {
    if (child.kill('SIGKILL')) await once(child, 'exit');
  });
  return async (expression) => {
    const response = await fetch(`http://${address}/api/v1/query?query=${encodeURIComponent(expression)}`);
    const { data } = (await response.json()) as { data: { result: { metric: Record<string, string> }[] } };
    return data.result.map(({ metric }) => metric);
  };
}

/** Starts an app's only instance, and then puts `max` in the draft. The instance is unhealthy with 9, and rejects 11. */
async function startApp(cluster: ClusterFixture, center: CenterClient, app: string, max: number) {
  const [name, documents] = [{ env, app, namespace: 'billing' }, [{ app, namespace: 'billing' }]];
  await center.createApp({ name: app });
  await center.createNamespace(app, { name: 'billing' });
  await center.editDraft(name, { set: { 'retry.max': 3 } });
  await center.release({ env, documents });
  const client = cluster.client(undefined, {
    config: { app, env, instanceId: 'private-pod', cache: false, environment: {} },
  });
  const ref = await client.config.ref(Retries);
  client.config.addHealthCheck(() => ref.value.max !== 9);
  const preview = () => center.rollouts.preview({ env, documents, plan: { steps: ['1'] } });
  await expect.poll(preview, patience).toMatchObject({ eligible: 1, unchecked: 0 });
  await center.editDraft(name, { set: { 'retry.max': max } });
  return { client, ref, request: { env, documents, preflight } };
}

async function causeFaults(cluster: ClusterFixture): Promise<void> {
  const center = new CenterClient({ url: cluster.members[0].url, author: { kind: 'person', name: 'Ann' } });
  const receiver = await WebhookReceiver.start();
  onTestFinished(() => receiver.close());
  receiver.response = 500;
  await center.createEnv({ name: env, isProduction: false });
  await center.webhooks.create({ name: 'private-hook', url: receiver.url });
  const [unhealthy, rejecting, failed, stalled] = await Promise.all(
    Object.entries({ unhealthy: 9, rejecting: 11, failed: 11, stalled: 4 }).map(([name, max]) =>
      startApp(cluster, center, `private-${name}`, max),
    ),
  );
  await center.release(unhealthy.request);
  await center.release(rejecting.request);
  await center.rollouts.start({ ...failed.request, plan: { steps: ['1'] } });
  // Its only canary stops, and nothing replaces it.
  await center.rollouts.start({ ...stalled.request, plan: { steps: ['1'], deadlineMs: 8_000 } });
  await expect.poll(() => stalled.ref.value.max, patience).toBe(4);
  await stalled.client.close();

  // A report whose lease is never renewed, as after a crash.
  const { kv, leases } = cluster.client();
  const report = (await kv.get('/conclave/instances/prod/private-rejecting/private-pod'))!;
  const lease = await leases.grantOnce('3s');
  await kv.put(report.key.replace('private-pod', 'private-crashed'), report.text, { lease });
  await kv.put(
    '/conclave/scopes/prod/private-worker/schedules/private-job/record',
    jobRecord(Date.now() - 7_200_000),
  );
  // A journal row of a later version.
  await kv.put('/conclave/fleet/prod/private-unhealthy/_state', '{"version":99}');
  // An interrupted rewrap whose former key is in no keyring.
  await center.secrets.revealAppKey({ env, app: 'private-stalled' });
  const { active } = decodeMasterRow((await kv.get(masterRowKey))!.text);
  await kv.put(masterRowKey, encodeMasterRow({ active, previous: ['0'.repeat(active.length)] }));
}

it.skipIf(!canRun)('a real Prometheus fires every config center alert', { timeout: 400_000 }, async () => {
  const folder = mkdtempSync(join(tmpdir(), 'conclave-alerts-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  writeFileSync(join(folder, 'keys'), randomBytes(32).toString('base64'), { mode: 0o600 });
  const cluster = await ClusterFixture.start(3, { flags: [`--center-keyring=${join(folder, 'keys')}`] });
  onTestFinished(() => cluster.end());
  const etcd = await ClusterFixture.start(1, {}, 'etcd');
  onTestFinished(() => etcd.end());
  const standalone = await CenterProcess.start(etcd.members[0].address);
  onTestFinished(() => standalone.end('SIGKILL'));
  const [addresses, { host }] = [cluster.members.map(({ address }) => address), new URL(standalone.url)];
  const query = await startPrometheus(folder, addresses, host);
  const firing = async (): Promise<string[]> =>
    (await query('ALERTS{alertstate="firing"}')).map(
      ({ alertname, instance, job }) => `${alertname} ${instance ?? job}`,
    );

  await expect.poll(() => query('count_over_time(conclave_center_up[1m]) > 1'), patience).toHaveLength(4);
  await expect.poll(() => query('conclave_center_collector_up == 1'), patience).toHaveLength(5);
  await expect.poll(() => query('ALERTS'), patience).toEqual([]);

  // A file in place of its folder keeps this member's center from starting.
  writeFileSync(join(cluster.members[2].dataDirectory, 'center'), '');
  await etcd.members[0].stop('SIGKILL');
  await Promise.all([causeFaults(cluster), fetch(`${standalone.url}/api/v1/webhooks`)]);
  const clusterWide = [
    'CenterJobFailing',
    'RolloutStalled',
    'RolloutFailed',
    'WebhookFailing',
    'RewrapUnfinished',
    'InstancesRejecting',
    'InstancesUnhealthy',
    'InstancesMissing',
    'ScheduledJobUnhealthy',
  ];
  const expected = [
    ...clusterWide.map((name) => `Conclave${name} conclave`),
    `ConclaveCenterDown ${addresses[2]}`,
    `ConclaveCenterRestarting ${addresses[2]}`,
    `ConclaveMasterKeyMissing ${addresses[0]}`,
    `ConclaveMasterKeyMissing ${addresses[1]}`,
    `ConclaveCenterRequestsFailing ${host}`,
    `ConclaveCenterMetricsMissing ${host}`,
  ].sort();
  expect(new Set(expected.map((each) => each.split(' ')[0]))).toEqual(
    new Set(centerAlertRules.map(({ alert }) => alert)),
  );
  await expect
    .poll(async () => (await firing()).filter((each) => expected.includes(each)).sort(), patience)
    .toEqual(expected);

  const text = await (await fetch(`${cluster.members[0].url}/metrics`)).text();
  expect(parseExposition(text).get('conclave_center_instances')?.samples).toHaveLength(16);
  expect(text).not.toContain('private-');
  await standalone.end('SIGKILL');
  await expect.poll(firing, patience).toContain(`ConclaveCenterDown ${host}`);
});
