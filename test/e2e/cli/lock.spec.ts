import { type ClientOptions, type ConclaveClient, createClient } from '@conclave/client';
import { beforeAll, describe, expect, it, type TestContext } from 'vitest';
import { startFixture, useFixture } from '../../behavior/behavior-fixture.js';
import { freePorts, hasProgram } from '../../members/member-process.js';
import { isRunning, LockProcess, type LockSetting, printPids } from './lock-process.js';
import { Operator } from './operator.js';

const fixture = useFixture({ flags: ['--center=off'] });
let client: ConclaveClient;
beforeAll(() => void (client = fixture.client()));

function lock(
  test: TestContext,
  flags: string,
  command: string | string[],
  setting?: LockSetting,
): LockProcess {
  return new LockProcess(test, `--endpoints=${fixture.member.address} ${flags}`, command, setting);
}

const queueOf = (name: string) => client.locks.mutex(name).queue();

describe('the command', () => {
  it('receives the token, its arguments and stdin, and its status passes through', async (test) => {
    const script = 'env | grep ^CONCLAVE_ | sort; printf "[%s]" "$@"; echo; cat; echo oops >&2; exit 7';
    const run = lock(test, 'invoice/7', ['sh', '-c', script, 'sh', '--user', '-w=json', '--', 'a $b', '']);
    await run.prints('[a $b]');
    const [holder] = await queueOf('invoice/7');
    run.child.stdin.end('input');
    expect(await run.result()).toEqual({
      status: 7,
      stdout: expect.stringMatching(/^CONCLAVE_CLUSTER_ID=\d+\n/),
      stderr: 'oops\n',
    });
    expect(run.stdout.split('\n').slice(1)).toEqual([
      `CONCLAVE_FENCING_TOKEN=${holder?.token}`,
      `CONCLAVE_LOCK_KEY=${holder?.key}`,
      'CONCLAVE_LOCK_NAME=invoice/7',
      'CONCLAVE_LOCK_NAMES=invoice/7',
      '[--user][-w=json][--][a $b][]',
      'input',
    ]);
    expect(await queueOf('invoice/7')).toEqual([]);
  });

  it.for([
    [['sh', '-c', 'kill -KILL $$'], 137, /^$/],
    [['sh', '-c', 'kill -TERM $$'], 'SIGTERM', /^$/],
    [['no-such-command'], 127, /cannot run 'no-such-command': .*not found/],
    [['/'], 126, /cannot run '\/' \(EACCES\)/],
    [['/dev/null/x'], 126, /ENOTDIR/],
  ] as const)('%j exits with %s and releases the lock', async ([command, status, message], test) => {
    const result = await lock(test, 'status', [...command]).result();
    expect(result).toMatchObject({ status, stderr: expect.stringMatching(message) });
    expect(await queueOf('status')).toEqual([]);
  });

  it('keeps the lock while it handles a forwarded signal', async (test) => {
    const run = lock(test, 'signal', `trap 'echo TERM; read x; exit 3' TERM; sleep 170 & ${printPids}; wait`);
    const { watchdog } = await run.pids();
    // A service manager signals every process.
    process.kill(watchdog, 'SIGTERM');
    run.child.kill('SIGTERM');
    await run.prints('TERM');
    expect(await queueOf('signal')).toHaveLength(1);
    run.child.stdin.end();
    expect(await run.status).toBe(3);
  });

  it('keeps the lock until its background processes exit, which Ctrl+C requests', async (test) => {
    const run = lock(test, 'background', `sleep 170 & ${printPids}; exit 4`);
    const { group } = await run.pids();
    await run.prints(`session ${group[0]} is still running`);
    expect(await queueOf('background')).toHaveLength(1);
    run.child.kill('SIGINT');
    expect(await run.status).toBe(4);
    expect(group.filter(isRunning)).toEqual([]);
  });

  it.skipIf(!hasProgram('setsid'))('does not wait for a zombie that is never reaped', async (test) => {
    // The zombie's parent leaves the group, and lives until stdin closes.
    const parent = `sleep 0.2 & exec setsid cat <&3 >/dev/null 2>&1`;
    const run = lock(test, 'zombie', `exec 3<&0; sh -c '${parent}' &`);
    expect(await run.status).toBe(0);
  });

  it.skipIf(!hasProgram('script'))(
    'reads from a terminal, where Ctrl+C works and Ctrl+Z does not',
    async (test) => {
      const quote = (word: string): string => `'${word.replaceAll("'", `'\\''`)}'`;
      const run = lock(test, 'terminal', 'test -t 0 && echo ready; while read x; do echo "got $x"; done', {
        wrap: (line) => ['script', '-qec', `exec ${line.map(quote).join(' ')}`, '/dev/null'],
      });
      await run.prints('ready');
      run.child.stdin.write('\u001a');
      await run.prints('cannot suspend');
      run.child.stdin.write('hello\n');
      await run.prints('got hello');
      run.child.stdin.write('\u0003');
      expect(await run.status).toBe(130);
      expect(await queueOf('terminal')).toEqual([]);
    },
  );
});

it('holds several names with one token, and loses them together', async (test) => {
  const run = lock(
    test,
    'two --ttl=1m one two',
    'echo "$CONCLAVE_LOCK_NAMES $CONCLAVE_FENCING_TOKEN"; read x',
  );
  await run.prints(/\d\n/);
  const [[one], [two]] = [await queueOf('one'), await queueOf('two')];
  expect([run.stdout, two?.token]).toEqual([`one\ntwo ${one?.token}\n`, one?.token]);
  await client.kv.delete(two!.key);
  expect([await run.status, run.stderr]).toEqual([76, expect.stringContaining("'one + two' was lost")]);
  expect(await queueOf('one')).toEqual([]);
});

it("shares a semaphore's limit with the SDK", async (test) => {
  await using held = await client.locks.semaphore('export', { limit: 2 }).acquire();
  const run = lock(test, 'export --limit=2', 'echo ran; cat');
  await run.prints('ran');
  const third = new Operator(fixture.member.address).start('lock export --limit=2 -- false');
  expect([await third.exitCode, third.stderr]).toEqual([
    75,
    expect.stringContaining(`(token ${held.token}) and 1 more`),
  ]);
  run.child.stdin.end();
  expect(await run.status).toBe(0);
});

describe('a busy lock', () => {
  const app = { app: 'shop', env: 'prod' };
  const names: [string, Partial<ClientOptions>][] = [
    ['--scope=global --wait=0', {}],
    ['--scope=global --key-prefix=shop/', { keyPrefix: 'shop/' }],
    ['--scope=app --env=prod --app=shop --key-prefix=unused/', { scope: 'app', config: app }],
    ['--scope=env', { scope: 'env', config: app }],
    ['--scope=app --app=shop --migrate-from=global --key-prefix=shop/', { keyPrefix: 'shop/' }],
    ['--scope=app --app=shop --migrate-from=global', { scope: 'app', config: app }],
    ['--scope=global --app=shop --migrate-from=app', { scope: 'app', config: app }],
    ['another --scope=global', {}],
    ['--raw --scope=app --key-prefix=unused/', {}],
  ];

  it.for(names)("is the SDK's lock with %s", async ([flags, options]) => {
    await using sdk = createClient({ endpoints: [fixture.member.address], ...options });
    const held = await sdk.locks.mutex('a/b', { raw: flags.includes('--raw'), value: 'web-1' }).acquire();
    const run = new Operator(fixture.member.address, { CONCLAVE_ENV: 'prod' }).start(
      `lock a/b ${flags} -- false`,
    );
    expect(await run.exitCode).toBe(75);
    expect(run.stderr).toContain(`is held by web-1 (token ${held.token}); the command was not started`);
  });

  it('is described by its key if the holder has no value', async () => {
    await using held = await client.locks.mutex('etcd', { raw: true, value: '' }).acquire();
    await expect(new Operator(fixture.member.address).run('lock etcd --raw -- false')).rejects.toThrow(
      `exit 75: lock 'etcd' is held by ${held.key} (token`,
    );
  });

  it('is waited for until it is free, the time is up, or the user interrupts', async (test) => {
    const held = await client.locks.mutex('queue').acquire();
    const [patient, interrupted] = [
      lock(test, 'queue --wait', 'echo ran'),
      lock(test, 'queue --wait=1h', 'echo ran'),
    ];
    for (const run of [patient, interrupted]) await run.prints("waiting for lock 'queue'");
    expect(await lock(test, 'queue --wait 200ms', 'echo ran').result()).toMatchObject({
      status: 75,
      stdout: '',
    });
    interrupted.child.kill('SIGINT');
    expect(await interrupted.result()).toMatchObject({ status: 'SIGINT', stdout: '' });
    expect(await queueOf('queue')).toHaveLength(2);
    expect(patient.stdout).toBe('');
    await held.release();
    expect(await patient.result()).toMatchObject({ status: 0, stdout: 'ran\n' });
  });
});

describe('a failure before the command starts', () => {
  it.for([
    ['job true', 'put -- between'],
    ['-- ls -l', 'put -- between'],
    ['a b --', 'the command is empty'],
    ['a  -- true', 'the lock name is empty'],
    [`${[...Array(33).keys()].join(' ')} -- true`, 'maximum of 32'],
    ['a b --limit=2 -- true', '--limit takes one lock name'],
    ['job --limit=0 -- true', 'a positive integer'],
    ['job --limit=1001 -- true', 'from 1 to 1000'],
    ['job --migrate-from=global -- true', 'pass the new scope'],
    ['job --migrate-from=env -- true', '--migrate-from env needs an environment'],
    ['job --migrate-from=env --raw -- true', 'cannot be used with'],
    ['job --', 'missing required argument'],
    [' -- true', 'the lock name is empty'],
    ['job -- ', 'the command is empty'],
    ['--wait job -- true', 'Expected 0, a duration'],
    ['job --ttl=1s -- true', 'at least 2s'],
    ['job --grace=10s -- true', 'pass --ttl 40s'],
    ['job --scope=team -- true', 'app, env, global'],
    ['job --scope=env -- true', 'pass --env'],
    ['job --scope=app --env=prod -- true', 'pass --app'],
  ])('is a usage error for "%s"', async ([line, message]) => {
    const run = new Operator(fixture.member.address).start(`lock ${line}`);
    expect([await run.exitCode, run.stderr]).toEqual([2, expect.stringContaining(message!)]);
  });

  it.for(['--wait=0', '--wait=300ms'])(
    'does not report an unreachable store as busy with %s',
    async (wait) => {
      const [port] = await freePorts(1);
      const run = new Operator(`127.0.0.1:${port}`).start(`lock job ${wait} --command-timeout=500ms -- true`);
      expect([await run.exitCode, run.stderr]).toEqual([125, expect.stringContaining('check --endpoints')]);
    },
  );

  it("is denied outside the token's scope", async (test) => {
    const { member: secured } = await startFixture({ isLazy: true });
    const grant = 'role grant-permission shop readwrite --prefix /conclave/scopes/prod/shop/';
    const shop = ['role add shop', grant, 'user add shop:secret', 'user grant-role shop shop'];
    for (const line of [...shop, 'user add root:pw', 'user grant-role root root', 'auth enable'])
      await new Operator(secured.address).run(line);
    const environment = { CONCLAVE_ENDPOINTS: secured.address, CONCLAVE_TOKEN: 'shop:secret' };
    const run = (env: string) =>
      new LockProcess(test, `job --scope=app --app=shop --env=${env}`, 'echo ran', { environment }).result();
    expect(await run('prod')).toEqual({ status: 0, stdout: 'ran\n', stderr: '' });
    expect(await run('staging')).toEqual({
      status: 125,
      stdout: '',
      stderr: expect.stringContaining('permission'),
    });
    for (const user of ['shop:secret', 'shop:wrong'])
      expect(
        await new Operator(secured.address).start(`lock job --wait --user=${user} -- false`).exitCode,
      ).toBe(125);
  });
});
