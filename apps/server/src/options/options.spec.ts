import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { etcdOnlyNames } from './etcd-only.js';
import { type Environment } from './environment.js';
import { flagHelp } from './help.js';
import { type Flag } from './flag.js';
import { flagTable, knownFlags, optionNames } from './flag-table.js';
import { editDistance, nearest } from '@conclave/config-model';
import { OptionsError } from './options-error.js';
import { type OptionsDisk, readOptions, type ParsedOptions } from './server-options.js';

const pems = { 'cert.pem': 'x', 'key.pem': 'x', 'ca.pem': 'x' };
const disk = (extra: Readonly<Record<string, string>> = {}, hasMember = false): OptionsDisk => ({
  // A Map is used because an object also has inherited names, such as valueOf.
  readText: (path) => new Map(Object.entries({ ...pems, ...extra })).get(path),
  holdsMember: () => hasMember,
});

const read = (argv: readonly string[], env: Environment = {}, extra: OptionsDisk = disk()): ParsedOptions =>
  readOptions({ argv, env, disk: extra });

function mistakesOf(argv: readonly string[], env: Environment = {}, extra: OptionsDisk = disk()): string[] {
  try {
    read(argv, env, extra);
    return [];
  } catch (error) {
    if (!(error instanceof OptionsError)) throw error;
    return error.mistakes.map(({ subject, problem }) => `${subject}: ${problem}`);
  }
}

describe('nearest', () => {
  it('finds slips of the pen and nothing far away', () => {
    expect(editDistance('abcd', 'acbd')).toBe(1);
    expect(nearest('heartbeat-intreval', knownFlags)).toBe('heartbeat-interval');
    expect(nearest('zzz', knownFlags)).toBeUndefined();
  });
});

describe('the table of flags', () => {
  it('has defaults that its own rules accept, and one flag per name', () => {
    for (const option of optionNames) {
      const flag: Flag<unknown> = flagTable[option];
      expect(() => flag.parse(flag.defaultText)).not.toThrow();
      expect(flag.description.endsWith('.')).toBe(true);
    }
    const names = [...knownFlags, ...etcdOnlyNames];
    expect(new Set(names).size).toBe(names.length);
  });

  it('is explained completely by --help', () => {
    const help = flagHelp();
    for (const option of optionNames)
      expect(help).toMatch(new RegExp(`--${flagTable[option].flag}(?![a-z-])`));
    expect(help.split('\n').filter((line) => line.length > 100)).toEqual([]);
  });
});

describe('readOptions', () => {
  it('starts with nothing given, on loopback only', () => {
    const { options, notices } = read([]);
    expect(options.dataDir).toBe('default.etcd');
    expect(options.listenClientUrls.map(({ text }) => text)).toEqual(['http://localhost:2379']);
    expect([...options.initialMembers]).toEqual([['default', ['http://localhost:2380']]]);
    expect([options.quotaBytes, options.autoCompaction, options.tls]).toEqual([
      2 * 1024 ** 3,
      { mode: 'when-full' },
      undefined,
    ]);
    expect(notices).toEqual([]);
  });

  it('takes every form of a flag', () => {
    const { options } = read([
      '--name=a',
      '-data-dir',
      '/d',
      '--heartbeat-interval',
      '50',
      '--election-timeout=1s',
      '--metrics',
      'extensive',
      '--initial-cluster=a=http://localhost:2380',
    ]);
    expect([
      options.name,
      options.dataDir,
      options.heartbeatInterval,
      options.electionTimeout,
      options.metrics,
    ]).toEqual(['a', '/d', 50, 1_000, 'extensive']);
    expect(read(['--client-cert-auth=false']).options.clientCertAuth).toBe(false);
    expect(read(['--grpc-keepalive-min-time=1ns']).options.grpcKeepaliveMinTime).toBe(1);
    expect(
      read(['--experimental-watch-progress-notify-interval=1m']).options.watchProgressNotifyInterval,
    ).toBe(60_000);
  });

  it('prefers flags to CONCLAVE_ to ETCD_ to defaults, and refuses variables that disagree', () => {
    expect(read(['--name=flag'], { CONCLAVE_NAME: 'env' }).options.name).toBe('flag');
    expect(read([], { CONCLAVE_NAME: 'env' }).options.name).toBe('env');
    expect(read([], { ETCD_NAME: 'etcd' }).options.name).toBe('etcd');
    expect(read([], { ETCD_NAME: 'same', CONCLAVE_NAME: 'same' }).options.name).toBe('same');
    expect(read([], { ETCD_NAME: '' }).options.name).toBe('default');
    expect(mistakesOf([], { ETCD_NAME: 'a', CONCLAVE_NAME: 'b' })).toEqual([
      'ETCD_NAME: conflicts with CONCLAVE_NAME, which is "b"; unset one or set both to the same value',
    ]);
    expect(mistakesOf(['--require-auth=false'], { CONCLAVE_REQUIRE_AUTH: 'true' })).toEqual([
      'CONCLAVE_REQUIRE_AUTH: conflicts with --require-auth, which is "false"; remove one of them',
    ]);
  });

  it.each([
    ['ETCD_NAMME', 'ETCD_NAME'],
    ['CONCLAVE_REQUIRED_AUTH', 'CONCLAVE_REQUIRE_AUTH'],
    ['CONCLAVE_REQUIRE_AUTHENTICATION', 'CONCLAVE_REQUIRE_AUTH'],
    ['CONCLAVE_TRUSTED_CAFILE', 'CONCLAVE_TRUSTED_CA_FILE'],
  ])('rejects the misspelled variable %s', (name, intended) => {
    expect(mistakesOf([], { [name]: 'x' })).toEqual([
      `${name}: unknown variable; rename it to ${intended}, or unset it`,
    ]);
  });

  it("accepts Kubernetes' variables silently, and notes those of other programs", () => {
    const address = 'tcp://10.0.0.1:2379';
    const serviceLinks = {
      CONCLAVE_SERVICE_HOST: '10.0.0.1',
      CONCLAVE_SERVICE_PORT: '2379',
      CONCLAVE_SERVICE_PORT_CLIENT: '2379',
      CONCLAVE_PORT: address,
      CONCLAVE_CENTER_PORT: address,
      ETCD_PORT_2379_TCP: address,
      ETCD_PORT_2379_TCP_ADDR: '10.0.0.1',
    };
    expect(read([], serviceLinks).notices).toEqual([]);
    expect(read(['--config-file=c'], serviceLinks, disk({ c: 'name: a' })).notices).toEqual([]);
    expect(read([], { ETCD_VERSION: '3.6' }).notices).toEqual([
      { level: 'warn', text: 'unrecognized environment variable ETCD_VERSION is ignored' },
    ]);
  });

  it('reports all mistakes at once, each with value, range and default', () => {
    try {
      read([
        '--heartbeat-intreval=5',
        '--heartbeat-interval=x',
        '--max-txn-ops=0',
        '--discovery=http://x',
        'stray',
        '--log-level=loud',
        '--name',
      ]);
      expect.unreachable();
    } catch (error) {
      const { message } = error as OptionsError;
      expect(message).toContain('7 invalid options:');
      expect(message).toContain(
        '--heartbeat-intreval (given: "5"): unknown flag; did you mean --heartbeat-interval?',
      );
      expect(message).toContain(
        '--max-txn-ops (given: "0"): must be at least 1; expected an integer number of operations between 1 and 1000000; default: 128',
      );
      expect(message).toContain(
        '--discovery (given: "http://x"): discovery is not supported; list the members in --initial-cluster',
      );
      expect(message).toContain('"stray": not a flag');
      expect(message).toContain('--log-level (given: "loud"): unknown value; expected one of debug, info');
      expect(message).toContain('--name: a value is required');
    }
  });

  it('checks options against each other as etcd does', () => {
    const cases: [string[], RegExp][] = [
      [
        ['--listen-client-urls=http://127.0.0.1:1'],
        /advertise-client-urls: required when --listen-client-urls/,
      ],
      [['--heartbeat-interval=300'], /election-timeout: must be at least 1.5s, five times/],
      [['--listen-peer-urls=http://node.example:2380'], /must be an IP address or localhost/],
      [['--listen-peer-urls=http://localhost:2379'], /--listen-client-urls listens on the same address/],
      [['--listen-metrics-urls=https://127.0.0.1:2379'], /same address; use another port/],
      [
        ['--listen-metrics-urls=http://127.0.0.1:1,https://127.0.0.1:1'],
        /--listen-metrics-urls listens on the same address/,
      ],
      [['--initial-cluster=b=http://localhost:2380'], /must include this member's name, "default"/],
      [['--initial-cluster=default=http://10.0.0.1:2380'], /must match --initial-advertise-peer-urls/],
      [
        ['--initial-cluster=default=http://localhost:2380,b=http://localhost:2380'],
        /http:\/\/localhost:2380 is listed twice/,
      ],
      [
        ['--initial-cluster=default=http://localhost:2380,b=http://10.0.0.1:2380', '--listen-peer-urls='],
        /listen-peer-urls: at least one URL is required in a multi-member cluster/,
      ],
      [
        ['--initial-cluster-state=existing'],
        /must list at least one other member to join an existing cluster/,
      ],
      [['--listen-peer-urls=https://127.0.0.1:1'], /an https URL needs --peer-cert-file/],
      [['--peer-cert-file=cert.pem'], /peer-key-file: required with --peer-cert-file/],
      [['--peer-client-cert-auth'], /peer-trusted-ca-file: required with --peer-client-cert-auth/],
      [['--initial-cluster=nonsense'], /does not have the form name=/],
      [['--cert-file=cert.pem'], /key-file: required with --cert-file/],
      [['--cert-file=cert.pem', '--key-file=missing.pem'], /key-file: the file cannot be read/],
      [['--trusted-ca-file=ca.pem'], /--trusted-ca-file: has no effect without TLS; use https/],
      [['--cert-file=cert.pem', '--key-file=key.pem'], /--cert-file: has no effect without TLS/],
      [['--auto-tls'], /--auto-tls: has no effect without TLS/],
      [['--peer-trusted-ca-file=ca.pem'], /--peer-trusted-ca-file: has no effect without TLS/],
      [['--backup-interval=5m'], /--backup-dir: required with --backup-interval/],
      [['--client-cert-auth'], /trusted-ca-file: required/],
      [['--peer-cert-allowed-cn=a'], /peer-trusted-ca-file: required with --peer-cert-allowed-cn/],
      [['--client-crl-file=ca.pem'], /cert-file: required with --client-crl-file/],
      [
        ['--client-cert-allowed-cn=a', '--client-cert-allowed-hostname=b'],
        /either common names or host names/,
      ],
      [
        ['--cipher-suites=TLS_RSA_WITH_RC4_128_SHA'],
        /unsupported or weak cipher suites: TLS_RSA_WITH_RC4_128_SHA/,
      ],
      [
        ['--cipher-suites=TLS_AES_128_GCM_SHA256', '--tls-max-version=TLS1.2'],
        /must include a TLS 1.2 cipher suite/,
      ],
      [['--listen-metrics-urls=https://127.0.0.1:1'], /an https URL needs --cert-file/],
      [
        ['--auto-compaction-mode=revision', '--auto-compaction-retention=1h'],
        /non-negative integer in revision mode/,
      ],
      [['--auto-compaction-retention=-5m'], /must be 0 or at least 1s/],
      [['--advertise-client-urls=http://:2379'], /must include a host/],
      [['--name=a=b'], /must not contain = or ,/],
      [['--tls-min-version=TLS1.3', '--tls-max-version=TLS1.2'], /lower than --tls-min-version/],
    ];
    for (const [argv, problem] of cases) {
      expect([argv, mistakesOf(argv).join('\n')]).toEqual([argv, expect.stringMatching(problem)]);
    }
  });

  it('lets http and https URLs for clients share an address, and nothing else', () => {
    const [plain, secure] = ['http://127.0.0.1:1', 'https://localhost:1'];
    const listenOn = (...urls: string[]): string[] => [
      `--listen-client-urls=${urls.join(',')}`,
      `--advertise-client-urls=${plain}`,
    ];
    const sharing = (argv: readonly string[]): readonly string[] =>
      mistakesOf(argv).filter((mistake) => mistake.includes('same address'));
    expect(sharing(listenOn(plain, secure))).toEqual([]);
    expect(sharing([`--listen-client-http-urls=${secure},${plain}`])).toEqual([]);
    expect(sharing(listenOn(plain, secure, plain))).toHaveLength(1);
    expect(sharing([...listenOn(plain), `--listen-client-http-urls=${secure}`])).toHaveLength(1);
  });

  it('takes localhost and 127.0.0.1 as the same address, and leaves the initial cluster of an old member alone', () => {
    expect(mistakesOf(['--initial-cluster=default=http://127.0.0.1:2380'])).toEqual([]);
    expect(
      mistakesOf(
        ['--initial-cluster=b=http://10.0.0.1:2380', '--initial-cluster-state=existing'],
        {},
        disk({}, true),
      ),
    ).toEqual([]);
  });

  it('reads retention in both modes', () => {
    const compaction = (...argv: string[]): unknown => read(argv).options.autoCompaction;
    expect(compaction('--auto-compaction-retention=1')).toEqual({ mode: 'periodic', retentionMs: 3_600_000 });
    expect(compaction('--auto-compaction-retention=30m')).toEqual({
      mode: 'periodic',
      retentionMs: 1_800_000,
    });
    expect(compaction('--auto-compaction-mode=revision', '--auto-compaction-retention=1000')).toEqual({
      mode: 'revision',
      retentionRevisions: 1_000,
    });
  });

  it('warns loudly when it can be reached from elsewhere without TLS, and of flags without effect', () => {
    const texts = (argv: string[]): string =>
      read(argv)
        .notices.map(({ text }) => text)
        .join('\n');
    expect(
      texts(['--listen-client-urls=http://0.0.0.0:2379', '--advertise-client-urls=http://10.0.0.1:2379']),
    ).toMatch(/^INSECURE: http:\/\/0\.0\.0\.0:2379 can be reached/);
    const openPeers = ['--listen-peer-urls=http://0.0.0.0:2380'];
    expect(texts(openPeers)).toMatch(/^INSECURE: peer traffic is served at http:\/\/0\.0\.0\.0:2380/);
    const members = ['--initial-cluster=default=http://localhost:2380,b=http://10.0.0.1:2380'];
    expect(mistakesOf(members)).toEqual([]);
    expect([...read(members).options.initialMembers.keys()]).toEqual(['default', 'b']);
    expect(texts(['--snapshot-count=5'])).toMatch(/--snapshot-count is accepted but has no effect/);
    const secure = [
      '--cert-file=cert.pem',
      '--key-file=key.pem',
      '--listen-client-urls=https://0.0.0.0:2379',
      '--advertise-client-urls=https://10.0.0.1:2379',
    ];
    expect(texts(secure)).not.toMatch(/INSECURE/);
  });

  it('never fails otherwise than with an OptionsError', async () => {
    const word = fc.oneof(
      fc.string(),
      fc.tuple(fc.constantFrom(...knownFlags), fc.string()).map(([flag, value]) => `--${flag}=${value}`),
    );
    await fc.assert(
      fc.property(fc.array(word, { maxLength: 5 }), (argv) => void mistakesOf(argv)),
      { numRuns: 500 },
    );
  });
});

describe('recovery flags', () => {
  const cluster = '--initial-cluster=a=http://a:2380,b=http://b:2380';
  const start = (...flags: string[]): ParsedOptions => read([cluster, ...flags], {}, disk({}, true));

  it('recover only the named member, and raise its revision', () => {
    const { options } = start('--name=a', '--recover-member=a');
    expect(options).toMatchObject({ forceNewCluster: true, bumpRevision: 'time' });
    expect(start('--name=a', '--recover-member=a', '--bump-revision=7').options.bumpRevision).toBe(7);
    const other = start('--name=b', '--recover-member=a', '--force-new-cluster', '--bump-revision=7');
    expect(other.options).toMatchObject({ forceNewCluster: false, bumpRevision: undefined });
    expect(other.notices.map(({ text }) => text).join()).toContain('b, starts without a recovery');
  });

  it('report an unknown member, and a bump without a recovery', () => {
    expect(() => start('--name=a', '--recover-member=x')).toThrow('names no member');
    const { notices } = start('--name=a', '--bump-revision=7');
    expect(notices.map(({ text }) => text).join()).toContain('--bump-revision is ignored');
  });
});

describe('configuration files', () => {
  const file = (content: unknown): OptionsDisk =>
    disk({ 'c.json': typeof content === 'string' ? content : JSON.stringify(content) });

  it("reads etcd's keys as JSON", () => {
    const content = {
      name: 'infra1',
      'heartbeat-interval': 50,
      'grpc-keepalive-min-time': 5_000_000_000,
      'log-outputs': ['stderr', 'a.log'],
      'strict-reconfig-check': true,
      'listen-metrics-urls': 'https://127.0.0.1:2381',
      'client-transport-security': { 'cert-file': 'cert.pem', 'key-file': 'key.pem' },
    };
    const { options } = read(['--config-file=c.json'], {}, file(content));
    expect([
      options.name,
      options.heartbeatInterval,
      options.grpcKeepaliveMinTime,
      options.logOutputs,
      options.certFile,
    ]).toEqual(['infra1', 50, 5_000, ['stderr', 'a.log'], 'cert.pem']);
  });

  it('rejects a flag or variable that differs from the file', () => {
    const mistakes = (flags: readonly string[], env: Environment = {}): string[] =>
      mistakesOf(['--config-file=c.json', ...flags], env, file({ name: 'a' }));
    const problem =
      'cannot be combined with --config-file; set "require-auth" in c.json instead, or remove it';
    expect(mistakes(['--require-auth'])).toEqual([`--require-auth: ${problem}`]);
    expect(mistakes([], { ETCD_REQUIRE_AUTH: 'true' })).toEqual([`ETCD_REQUIRE_AUTH: ${problem}`]);
    expect(mistakes(['--name=b'])).toHaveLength(1);
    expect(mistakes(['--peer-auto-tls'])).toHaveLength(1);
    expect(mistakes(['--name=a'], { ETCD_NAME: 'a' })).toEqual([]);
  });

  it('accepts the recovery flags next to a file, but not their variables', () => {
    const content = file({ name: 'a', 'force-new-cluster': false, 'restore-grace': '1s' });
    const flags = ['--force-new-cluster', '--bump-revision=7', '--restore-grace=2s'];
    const { options, notices } = read(['--config-file=c.json', ...flags], {}, content);
    expect(options).toMatchObject({ forceNewCluster: true, bumpRevision: 7, restoreGrace: 2_000 });
    expect(notices.filter(({ text }) => text.includes('ignored'))).toEqual([]);
    const env = { ETCD_FORCE_NEW_CLUSTER: 'true', CONCLAVE_RECOVER_MEMBER: 'a' };
    expect(mistakesOf(['--config-file=c.json'], env, content)).toEqual([
      expect.stringContaining('pass --recover-member on the command line'),
      expect.stringContaining('pass --force-new-cluster on the command line'),
    ]);
  });

  it("reads etcd's YAML, with comments and keys that are left empty", () => {
    const content = [
      '# Human-readable name',
      "name: 'infra1'",
      'wal-dir:',
      'heartbeat-interval: 50  # milliseconds',
      'listen-client-urls: http://127.0.0.1:2379,https://127.0.0.1:4001',
      'advertise-client-urls: http://127.0.0.1:2379',
      'log-outputs: [stderr, a.log]',
      'client-transport-security:',
      '  cert-file: cert.pem',
      '  key-file: key.pem',
      '  trusted-ca-file:',
      'peer-transport-security:',
    ].join('\n');
    const { options } = read(['--config-file=c.json'], {}, file(content));
    const { name, heartbeatInterval, listenClientUrls, logOutputs, certFile } = options;
    expect([name, heartbeatInterval, listenClientUrls.length, logOutputs, certFile]).toEqual([
      'infra1',
      50,
      2,
      ['stderr', 'a.log'],
      'cert.pem',
    ]);
  });

  it.each([
    ['name: a\nname: b\n', /line 2, column 1: Map keys must be unique$/],
    ['name: a\n\theartbeat-interval: 50\n', /line 2, column 1: .*[Tt]ab/],
    ['{"name": "a",\n "heartbeat-interval": 50', /line 2, column 26: Flow map must end with a \}$/],
    ['name: a\n---\nname: b\n', /line 2, column 1: multiple documents are not supported$/],
    ['name: !secret a\n', /line 1, column 7: Unresolved tag: !secret$/],
    ['[name]: a\n', /line 1, column 1: .*keys must be/],
    ['name: *other\n', /Unresolved alias/],
    ['', /top-level value is not an object/],
    ['- name: a\n', /top-level value is not an object/],
  ])('says where a file cannot be read: %j', (content, expected) => {
    expect(mistakesOf(['--config-file=c.json'], {}, file(content)).join('\n')).toMatch(expected);
  });

  it('says what is wrong with a file', () => {
    const mistakes = (content: unknown): string =>
      mistakesOf(['--config-file=c.json'], {}, file(content)).join('\n');
    expect(mistakes([])).toMatch(/top-level value is not an object/);
    expect(mistakes({ nmae: 'a' })).toMatch(/config file key "nmae": unknown flag; did you mean --name/);
    expect(mistakes({ name: {} })).toMatch(/must be a string, number/);
    expect(mistakes({ 'peer-transport-security': { 'cert-file': 'a' } })).toMatch(
      /peer-key-file: required with --peer-cert-file/,
    );
    expect(mistakesOf(['--config-file=none.json'])).toEqual(['--config-file: the file cannot be read']);
  });
});
