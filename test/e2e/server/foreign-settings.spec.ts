import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { hostname, tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, describe, expect, it } from 'vitest';
import { freePorts, hasProgram, conclaveProgram } from '../../members/member-process.js';
import { TestAuthority } from '../grpc-interop/certificates.js';
import { runCommand } from './command.js';
import { RunningCommand } from './running-command.js';

const folder = mkdtempSync(join(tmpdir(), 'conclave-foreign-'));
afterAll(() => rmSync(folder, { recursive: true }));

const running: RunningCommand[] = [];
afterEach(async () => {
  for (const command of running.splice(0)) await command.stop('SIGTERM');
});

/** Starts a member with exactly these arguments and variables. Resolves with its log when it serves. */
async function serve(argv: readonly string[], environment: NodeJS.ProcessEnv = {}): Promise<string> {
  const command = [conclaveProgram, 'server', ...argv];
  const member = new RunningCommand(process.execPath, command, environment);
  running.push(member);
  await member.says('ready to serve client requests');
  return member.output;
}

/** Finds two free ports in a row, for clients and members, as `--port` needs them. */
async function freePair(): Promise<number> {
  for (;;) {
    const [port = 0] = await freePorts(1);
    if (port % 2 === 0) return port;
  }
}

/** The keys and values of etcd 3.6's sample configuration. */
const sample = (dataDir: string, client: string, peer: string): string => `
name: 'default'
data-dir: ${dataDir}
wal-dir:
snapshot-count: 10000
heartbeat-interval: 100
election-timeout: 1000
quota-backend-bytes: 0
listen-peer-urls: ${peer}
listen-client-urls: ${client}
max-snapshots: 5
max-wals: 5
cors:
initial-advertise-peer-urls: ${peer}
advertise-client-urls: ${client}
discovery:
discovery-fallback: 'proxy'
discovery-proxy:
discovery-srv:
initial-cluster:
initial-cluster-token: 'etcd-cluster'
initial-cluster-state: 'new'
strict-reconfig-check: false
enable-pprof: true
proxy: 'off'
proxy-failure-wait: 5000
proxy-refresh-interval: 30000
proxy-dial-timeout: 1000
proxy-write-timeout: 5000
proxy-read-timeout: 0
client-transport-security:
  cert-file:
  key-file:
  client-cert-auth: false
  trusted-ca-file:
  auto-tls: false
peer-transport-security:
  cert-file:
  key-file:
  client-cert-auth: false
  trusted-ca-file:
  auto-tls: false
self-signed-cert-validity: 1
log-level: debug
logger: zap
log-outputs: [stderr]
force-new-cluster: false
auto-compaction-mode: periodic
auto-compaction-retention: "1"
cipher-suites: [
  TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256,
  TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384
]
tls-min-version: 'TLS1.2'
tls-max-version: 'TLS1.3'
`;

const unitFile = '/lib/systemd/system/etcd.service';
const defaultsFile = '/etc/default/etcd';

/** The variables of a systemd unit and its environment file, as systemd passes them to the process. */
function unitEnvironment(unit: string, defaults: string): Record<string, string> {
  const ofUnit = unit.matchAll(/^Environment=(\w+)=(.*)$/gm);
  const ofFile = defaults.matchAll(/^(\w+)="?(.*?)"?$/gm);
  const pairs = [...ofUnit, ...ofFile].map(([, name = '', value = '']) => [name, value] as const);
  return Object.fromEntries(pairs.map(([name, value]) => [name, value.replaceAll('%H', hostname())]));
}

const isFull = process.env['CONCLAVE_FULL'] === '1';
const olderFlags: [string, string[]] = [
  '3.5',
  ['--experimental-initial-corrupt-check=true', '--experimental-watch-progress-notify-interval=5s'],
];

describe('a member starts with what was written for etcd', () => {
  it("etcd's sample configuration", async () => {
    const [client, peer] = (await freePorts(2)).map((port) => `http://127.0.0.1:${port}`);
    const file = join(folder, 'etcd.conf.yml');
    writeFileSync(file, sample(join(folder, 'sample'), client ?? '', peer ?? ''));
    const output = await serve([`--config-file=${file}`]);
    expect(output).toMatch(/"enable-pprof\\" is accepted but has no effect/);
    expect(output).toMatch(/these etcd options have default or empty values and are ignored: .*proxy/);
  });

  it.skipIf(!existsSync(unitFile))("Debian's unit and its environment file", async () => {
    const unit = readFileSync(unitFile, 'utf8');
    const defaults = existsSync(defaultsFile) ? readFileSync(defaultsFile, 'utf8') : '';
    const { DAEMON_ARGS = '', ...variables } = unitEnvironment(unit, defaults);
    expect(unit).toMatch(/^ExecStart=\/usr\/bin\/etcd \$DAEMON_ARGS$/m);
    expect(Object.keys(variables)).toContain('ETCD_DATA_DIR');
    const own = { ETCD_DATA_DIR: join(folder, 'debian'), CONCLAVE_PORT: String(await freePair()) };
    const argv = DAEMON_ARGS.split(/\s+/).filter((word) => word !== '');
    expect(await serve(argv, { ...variables, ...own })).toContain(`Name:${hostname()} `);
  });

  it.for<[string, string[]]>([
    ['3.6', ['--feature-gates=InitialCorruptCheck=true', '--watch-progress-notify-interval=5s']],
    ...(isFull ? [olderFlags] : []),
  ])('the flags of a static pod that kubeadm writes for etcd %s', async ([version, flags], { skip }) => {
    const authority = new TestAuthority(folder);
    const { cert, key } = authority.issue('node', { names: 'DNS:node,IP:127.0.0.1,IP:127.0.0.2' });
    const [certFile, keyFile] = [join(folder, 'server.crt'), join(folder, 'server.key')];
    writeFileSync(certFile, cert);
    writeFileSync(keyFile, key);
    const [client, peer, metrics] = await freePorts(3);
    const ca = authority.certificatePath;
    await serve([
      `--advertise-client-urls=https://127.0.0.2:${client}`,
      `--cert-file=${certFile}`,
      '--client-cert-auth=true',
      `--data-dir=${join(folder, `kubeadm-${version}`)}`,
      `--initial-advertise-peer-urls=https://127.0.0.2:${peer}`,
      `--initial-cluster=node=https://127.0.0.2:${peer}`,
      `--key-file=${keyFile}`,
      `--listen-client-urls=https://127.0.0.1:${client},https://127.0.0.2:${client}`,
      `--listen-metrics-urls=http://127.0.0.1:${metrics}`,
      `--listen-peer-urls=https://127.0.0.2:${peer}`,
      '--name=node',
      `--peer-cert-file=${certFile}`,
      '--peer-client-cert-auth=true',
      `--peer-key-file=${keyFile}`,
      `--peer-trusted-ca-file=${ca}`,
      '--snapshot-count=10000',
      `--trusted-ca-file=${ca}`,
      ...flags,
    ]);
    // The probes of a Kubernetes pod.
    for (const path of [
      'health?exclude=NOSPACE&serializable=true',
      'health?serializable=false',
      'readyz',
      'livez',
    ]) {
      expect([path, (await fetch(`http://127.0.0.1:${metrics}/${path}`)).status]).toEqual([path, 200]);
    }
    skip(!hasProgram('etcdctl'), 'needs etcdctl');
    const shown = [`--cacert=${ca}`, `--cert=${certFile}`, `--key=${keyFile}`];
    const health = ['--endpoints', `https://127.0.0.2:${client}`, ...shown, 'endpoint', 'health'];
    const { code, stderr } = await runCommand('etcdctl', health, { environment: { ETCDCTL_API: '3' } });
    expect([code, stderr]).toEqual([0, expect.any(String)]);
  });

  it('a unix socket for clients, also one that a killed member left behind', async ({ skip }) => {
    const socket = join(folder, 'clients.sock');
    const [client, peer] = (await freePorts(2)).map((port) => `http://127.0.0.1:${port}`);
    const argv = [
      `--data-dir=${join(folder, 'socket')}`,
      `--listen-client-urls=unix://${socket},${client}`,
      `--advertise-client-urls=${client}`,
      `--listen-peer-urls=${peer}`,
    ];
    await serve(argv);
    const range = ['--json', '{"key":"YQ=="}', 'http://localhost/v3/kv/range'];
    const asked = await runCommand('curl', ['-sS', '--unix-socket', socket, ...range]);
    expect(JSON.parse(asked.stdout.toString())).toMatchObject({ header: { revision: '1' } });

    await expect(serve([...argv, `--data-dir=${join(folder, 'second')}`])).rejects.toThrow(
      /cannot listen on the unix socket .*clients\.sock \(EADDRINUSE\)/,
    );
    await running.at(0)?.stop('SIGKILL');
    await serve(argv);
    skip(!hasProgram('etcdctl'), 'needs etcdctl');
    const { code, stderr } = await runCommand('etcdctl', [`--endpoints=unix://${socket}`, 'put', 'a', '1'], {
      environment: { ETCDCTL_API: '3' },
    });
    expect([code, stderr]).toEqual([0, '']);
  });
});
