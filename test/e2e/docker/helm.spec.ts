import { execFileSync, spawnSync } from 'node:child_process';
import { createPrivateKey, X509Certificate } from 'node:crypto';
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { parse, parseAllDocuments } from 'yaml';
import { createClient } from '@conclave/client';
import { conclaveProgram, hasProgram, repositoryRoot } from '../../members/member-process.js';
import { alertRules, unmatchedSelectors } from './alert-rules.js';
import { chartFolder, namespace, RenderedChart, type Resource } from './helm-chart.js';
import { type Container, LocalContainers, readyLine } from './local-containers.js';

const tls = { clientSecret: 'client-secret', clientCertAuth: true, peerSecret: 'peer-secret' };

describe.skipIf(!hasProgram('helm'))('the Helm chart', () => {
  it.each([
    ['its defaults', {}],
    ['all options', { tls, restore: { file: 'a.db' }, podMonitor: { enabled: true, labels: { team: 'a' } } }],
  ])('passes `helm lint` with %s', (_name, values) => {
    const input = JSON.stringify({ image: { repository: 'conclave', pullSecrets: ['registry'] }, ...values });
    const { status, stdout, stderr } = spawnSync('helm', ['lint', '--strict', '--values=-', chartFolder], {
      input,
      encoding: 'utf8',
    });
    expect(status, `${stdout}${stderr}`).toBe(0);
  });

  it('has production defaults', () => {
    const chart = new RenderedChart();
    const { version } = JSON.parse(readFileSync(join(repositoryRoot, 'package.json'), 'utf8')) as {
      version: string;
    };
    const { serviceName, template } = chart.statefulSet.spec;
    expect(chart.pod).toMatchObject({
      enableServiceLinks: false,
      securityContext: { runAsNonRoot: true },
      containers: [{ image: `conclave:${version}`, securityContext: { readOnlyRootFilesystem: true } }],
    });
    expect(chart.pod.containers[0].args).toEqual(
      expect.arrayContaining([
        '--auto-compaction-retention=1h',
        '--backup-interval=1h',
        '--require-auth=true',
      ]),
    );
    expect(chart.pod.initContainers).toBeUndefined();
    const { labels } = template.metadata;
    expect(chart.find('PodDisruptionBudget')?.spec).toEqual({
      maxUnavailable: 1,
      selector: { matchLabels: labels },
    });
    expect(chart.find('Service', serviceName)?.spec).toMatchObject({
      clusterIP: 'None',
      publishNotReadyAddresses: true,
      selector: labels,
    });
  });

  it('mounts the keyring where its flag points', () => {
    const { pod } = new RenderedChart({ keyringSecret: 'keys' });
    expect(pod).toMatchObject({
      volumes: expect.arrayContaining([
        { name: 'keyring', secret: { secretName: 'keys', defaultMode: 0o440 } },
      ]) as unknown,
      containers: [
        {
          args: expect.arrayContaining(['--center-keyring=/etc/conclave/keyring/master.keys']) as unknown,
          volumeMounts: expect.arrayContaining([
            { name: 'keyring', mountPath: '/etc/conclave/keyring', readOnly: true },
          ]) as unknown,
        },
      ],
    });
  });

  it('applies a numeric tag, security contexts, sidecars, volumes and optional client certificates', () => {
    const mount = { name: 'extra', mountPath: '/extra' };
    const { pod } = new RenderedChart({
      image: { repository: 'conclave', tag: 20260101 },
      podSecurityContext: { runAsUser: null, fsGroup: 0 },
      securityContext: { readOnlyRootFilesystem: false },
      extraContainers: [{ name: 'sidecar' }],
      extraVolumes: [{ name: 'extra' }],
      extraVolumeMounts: [mount],
      tls: { clientSecret: 'client', clientCertOptional: true },
    });
    expect(pod).not.toHaveProperty('securityContext.runAsUser');
    expect(pod).toMatchObject({
      securityContext: { runAsNonRoot: true, fsGroup: 0 },
      containers: [
        {
          image: 'conclave:20260101',
          securityContext: { readOnlyRootFilesystem: false, allowPrivilegeEscalation: false },
        },
        { name: 'sidecar' },
      ],
    });
    expect(pod.volumes).toContainEqual({ name: 'extra' });
    expect(pod.containers[0].volumeMounts).toContainEqual(mount);
    expect(pod.containers[0].args).toEqual(
      expect.arrayContaining(['--client-cert-optional', '--listen-client-urls=https://[::]:2379']),
    );
  });

  it('applies labels, annotations and scheduling settings, and still spreads the members', () => {
    const required = 'requiredDuringSchedulingIgnoredDuringExecution';
    const nodeAffinity = { [required]: { nodeSelectorTerms: [] } };
    const names = { priorityClassName: 'critical', serviceAccountName: 'members' };
    const chart = new RenderedChart({
      ...names,
      podLabels: { team: 'true' },
      serviceAnnotations: { 'example.com/internal': 'true' },
      affinity: { nodeAffinity, podAntiAffinity: { [required]: [{ topologyKey: 'rack' }] } },
    });
    const rules = [{ topologyKey: 'rack' }, { topologyKey: 'kubernetes.io/hostname' }];
    expect(chart.statefulSet.spec.template).toMatchObject({
      metadata: { labels: { team: 'true', 'app.kubernetes.io/name': 'conclave' } },
      spec: { ...names, affinity: { nodeAffinity, podAntiAffinity: { [required]: rules } } },
    });
    expect(chart.statefulSet.spec).not.toHaveProperty('selector.matchLabels.team');
    expect(chart.find('Service')).toHaveProperty('metadata.annotations', { 'example.com/internal': 'true' });
  });

  it.each([
    ['store', 'cluster.local'],
    ['my-conclave', 'k8s.example'],
  ])('finds its files and host names in the Secrets of `init --helm %s`', (release, domain) => {
    const { values, secrets } = initHelm(release, domain);
    // The operator's own flags must not displace those that init needs.
    const chart = new RenderedChart({ ...values, replicas: 5, extraArgs: ['--log-level=debug'] }, release);
    const service = chart.find('Service')!.metadata.name;
    for (const { command, mounts } of chart.containers()) {
      const flag = (name: string): string =>
        command.find((word) => word.startsWith(`--${name}=`))!.split('=')[1]!;
      const file = (name: string): string =>
        atob(
          secrets.find(({ metadata }) => metadata.name === mounts[dirname(flag(name))])!.data[
            basename(flag(name))
          ]!,
        );
      const host = (name: string): string => new URL(flag(name)).hostname;
      const sides = {
        '': [host('advertise-client-urls'), service, `${service}.${namespace}.svc.${domain}`, 'localhost'],
        'peer-': [host('initial-advertise-peer-urls')],
      };
      for (const [side, hosts] of Object.entries(sides)) {
        const certificate = new X509Certificate(file(`${side}cert-file`));
        expect(hosts.filter((each) => certificate.checkHost(each) === undefined)).toEqual([]);
        expect(certificate.checkPrivateKey(createPrivateKey(file(`${side}key-file`)))).toBe(true);
        expect(certificate.verify(new X509Certificate(file(`${side}trusted-ca-file`)).publicKey)).toBe(true);
      }
      expect(atob(file('center-keyring'))).toHaveLength(32);
      expect(command).toEqual(expect.arrayContaining(['--require-auth=true', '--client-cert-optional']));
    }
    for (const { metadata } of secrets) expect(metadata).toMatchObject({ namespace });
  });

  it('restarts no pod when the cluster state changes', () => {
    const chart = new RenderedChart({ clusterState: 'existing' });
    expect(chart.statefulSet).toEqual(new RenderedChart().statefulSet);
    expect(chart.containers()[0]!.env).toMatchObject({ CONCLAVE_INITIAL_CLUSTER_STATE: 'existing' });
  });

  it('runs no member, probe or restore in maintenance mode', () => {
    const { pod } = new RenderedChart({ maintenance: true, restore: { file: 'a.db' } });
    const [{ command, startupProbe, livenessProbe }] = pod.containers;
    expect(command).toEqual(['sleep', 'infinity']);
    expect(startupProbe ?? livenessProbe ?? pod.initContainers).toBeUndefined();
  });

  it.each([
    [{ image: { repository: '' } }, 'set image.repository'],
    [{ tls: { clientCertAuth: true } }, 'tls.clientCertAuth needs tls.clientSecret'],
    [{ backup: { intervall: '1h' } }, 'intervall'],
    [{ tls: { ...tls, clientCertOptional: true } }, 'not both'],
    [{ replicas: 0 }, 'replicas'],
    [{ podLabels: { 'app.kubernetes.io/name': 'other' } }, 'podLabels cannot set'],
  ])('rejects the values %j', (values, message) => {
    expect(() => new RenderedChart(values)).toThrow(message);
  });

  it('starts three members with TLS, restores a scheduled backup once, and exports the metrics of the alert rules', async () => {
    const values = {
      tls,
      requireAuth: false,
      backup: { interval: '1s', keep: 1_000 },
      extraArgs: ['--restore-grace=0s'],
    };
    const first = new RenderedChart(values);
    const pods = first.containers();
    expect(pods[0]!.command).toContain('--require-auth=false');
    const containers = new LocalContainers();
    onTestFinished(() => containers.sandbox.remove());
    containers.sandbox.installServer(containers.image);
    await containers.addHosts(pods.map(({ host }) => host));
    await containers.fillWithCertificates(tls.clientSecret, tls.peerSecret);
    const pem = (name: string) => readFileSync(join(containers.volume(tls.clientSecret), name));
    const clientOf = ({ host }: Container) =>
      createClient({
        endpoints: [containers.address(host, 2379)],
        tls: { ca: pem('ca.crt'), cert: pem('tls.crt'), key: pem('tls.key') },
        requestTimeout: '30s',
      });
    const dataOf = ({ mounts }: Container) => mounts['/var/lib/conclave']!;
    const backupsOf = ({ mounts }: Container) => mounts['/var/backups/conclave']!;

    await startPods(containers, first);
    {
      await using writer = clientOf(pods[0]!);
      await writer.kv.put('k', 'v');
    }
    const scheduled = `${backupsOf(pods[0]!)}/scheduled`;
    const backup = await containers.newBackupIn(scheduled);

    await containers.sandbox.killAll();
    for (const pod of pods) {
      containers.deleteVolume(dataOf(pod));
      containers.fillVolume(backupsOf(pod), { 'restore.db': join(containers.volume(scheduled), backup) });
    }
    const restoring = new RenderedChart({
      ...values,
      clusterState: 'existing',
      restore: { file: 'restore.db' },
    });
    await startPods(containers, restoring);
    {
      await using reader = clientOf(pods[2]!);
      expect((await reader.kv.get('k'))?.text).toBe('v');
    }

    // An alarm has a series only while it is raised.
    await raiseAlarms(containers, pods[2]!);
    const scrape = async () =>
      (await fetch(`http://${containers.address(pods[2]!.host, 2381)}/metrics`)).text();
    await expect.poll(async () => unmatchedSelectors(alertRules, await scrape())).toEqual([]);

    // The restore setting is left over. One pod restarts, and another gets a new data volume.
    await containers.sandbox.killAll();
    containers.deleteVolume(dataOf(pods[1]!));
    await runInitContainers(containers, restoring);
    const hasData = (pod: Container) => existsSync(join(containers.volume(dataOf(pod)), 'data'));
    expect(pods.map(hasData)).toEqual([true, false, true]);
  });
});

function initHelm(release: string, domain: string): { values: object; secrets: Resource[] } {
  const folder = mkdtempSync(join(tmpdir(), 'conclave-helm-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const flags = [`--helm=${release}`, `--namespace=${namespace}`, `--cluster-domain=${domain}`];
  execFileSync(process.execPath, [conclaveProgram, 'init', `--dir=${folder}`, ...flags]);
  const read = (name: string): string => readFileSync(join(folder, `helm/${name}.yaml`), 'utf8');
  const documents = parseAllDocuments(`${read('tls-secrets')}---\n${read('keyring-secret')}`);
  return {
    values: parse(read('values')) as object,
    secrets: documents.map((each) => each.toJS() as Resource),
  };
}

async function runInitContainers(containers: LocalContainers, chart: RenderedChart): Promise<void> {
  for (const spec of chart.pod.initContainers ?? [])
    await Promise.all(chart.containers(spec).map((container) => containers.run(container)));
}

/** Starts the pods like the kubelet. The first one must be live, but not ready, until the others give it a quorum. */
async function startPods(containers: LocalContainers, chart: RenderedChart): Promise<void> {
  const [spec] = chart.pod.containers;
  const probe = async ({ host }: Container, kind: `${'startup' | 'liveness' | 'readiness'}Probe`) => {
    const { path, port } = spec[kind]!.httpGet;
    const { containerPort } = spec.ports!.find(({ name }) => name === port)!;
    return (await fetch(`http://${containers.address(host, containerPort)}${path}`)).status;
  };
  await runInitContainers(containers, chart);
  const [first, ...others] = chart.containers();
  const started = [containers.start(first!)];
  await expect.poll(() => probe(first!, 'startupProbe')).toBe(200);
  expect(await probe(first!, 'livenessProbe')).toBe(200);
  // A restored member fails this probe at once. Any other would first wait seconds for a quorum.
  if (chart.pod.initContainers !== undefined) expect(await probe(first!, 'readinessProbe')).toBe(503);
  started.push(...others.map((pod) => containers.start(pod)));
  await Promise.all(started.map((member) => member.says(readyLine)));
  for (const pod of chart.containers()) await expect.poll(() => probe(pod, 'readinessProbe')).toBe(200);
}

async function raiseAlarms(containers: LocalContainers, { host }: Container): Promise<void> {
  const file = (name: string) => join(containers.volume(tls.clientSecret), name);
  const options = ['--fail', '--cacert', file('ca.crt'), '--cert', file('tls.crt'), '--key', file('tls.key')];
  const url = `https://${containers.address(host, 2379)}/v3/maintenance/alarm`;
  for (const alarm of ['NOSPACE', 'CORRUPT']) {
    const body = JSON.stringify({ action: 'ACTIVATE', memberID: '1', alarm });
    await containers.run({
      host,
      command: ['curl', ...options, '--noproxy', '*', '--json', body, url],
      mounts: {},
    });
  }
}
