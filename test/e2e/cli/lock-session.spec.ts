import { type ConclaveClient } from '@conclave/client';
import { afterAll, beforeAll, describe, it, type TestContext } from 'vitest';
import { conclaveProgram, hasProgram } from '../../members/member-process.js';
import { isRunning, type LockProcess, printPids, stubborn } from './lock-process.js';
import { RunFixture } from './run-fixture.js';

let fixture: RunFixture;
let client: ConclaveClient;
let url: string;

beforeAll(async () => {
  fixture = await RunFixture.start();
  await fixture.namespace('job', 'rows: 100');
  const { address } = fixture.member;
  const token = fixture.credentials['CONCLAVE_TOKEN']!;
  const [username = '', password = ''] = token.split(':');
  url = `conclave://${address}?env=dev&app=shop&scope=app&token=${token}`;
  const config = { app: 'shop', env: 'dev', cache: false, report: false } as const;
  client = fixture.store.client({ auth: { username, password }, scope: 'app', config });
});

afterAll(() => fixture.end());

const conclave = `'${process.execPath}' '${conclaveProgram}'`;
const job = 'sh -c "$JOB"';
/** The inner grace periods outlast a test, so only the outer wrapper can kill the job. */
const innerRun = `${conclave} run shop/job --prefix=APP --start-timeout=1m --grace=1h --pass-credentials --`;
const innerLock = `${conclave} lock inner/$$ --ttl=4h --`;
const longTtl = '--ttl=1h --grace=200ms';

/** The URL is the only credential, so a nested wrapper fails unless it is passed on. */
function start(
  test: TestContext,
  subcommand: 'lock' | 'run',
  flags: string,
  script: string,
  JOB = stubborn,
): LockProcess {
  const environment = { CONCLAVE_URL: url, CONCLAVE_ENDPOINTS: '', CONCLAVE_TOKEN: '', JOB };
  return fixture.run(test, `${flags} --pass-credentials`, script, { subcommand, environment });
}

/** Acquires the lock, and returns the processes that were still running at that moment. */
function overlap(name: string, pids: readonly number[]): Promise<number[]> {
  return client.locks.mutex(name).run(() => Promise.resolve(pids.filter(isRunning)));
}

async function forceRelease(name: string): Promise<void> {
  const [holder] = await client.locks.mutex(name).queue();
  await client.kv.delete(holder!.key);
}

/** Unlike `status`, this does not wait for an escaped process to close the output. */
async function exitCodeOf(test: TestContext, { child }: LockProcess): Promise<number | null> {
  await test.expect.poll(() => child.exitCode ?? child.signalCode).not.toBeNull();
  return child.exitCode;
}

const wrapperOf = (run: LockProcess): number => Number(/wrapper (\d+)/.exec(run.stdout)![1]);

describe.concurrent('work ends before its lock', () => {
  it.for([
    ['timeout', 'timeout 1h'],
    ['run', innerRun],
  ] as const)('under %s, when the lease of a paused holder expires', async ([name, wrapper], test) => {
    const run = start(test, 'lock', `${name} --ttl=6s`, `${wrapper} ${job}; echo done`);
    const { group } = await run.pids();
    run.child.kill('SIGSTOP');
    test.expect(await overlap(name, group)).toEqual([]);
    run.child.kill('SIGCONT');
    test.expect(await run.status).toBe(76);
  });

  it('under timeout, after SIGTERM', async (test) => {
    const run = start(test, 'lock', 'term', `timeout 1h ${job}; echo done`, `${printPids}; exec sleep 170`);
    const { group } = await run.pids();
    run.child.kill('SIGTERM');
    test.expect(await overlap('term', group)).toEqual([]);
    test.expect(await run.status).toBe('SIGTERM');
  });

  it.for(['SIGSTOP', 'SIGKILL'] as const)(
    'when a nested wrapper gets %s and its watchdog is paused',
    async (signal, test) => {
      const run = start(test, 'lock', `${signal} ${longTtl}`, `${innerRun} ${job} & echo wrapper $!; read x`);
      const { group, watchdog } = await run.pids();
      process.kill(watchdog, 'SIGSTOP');
      process.kill(wrapperOf(run), signal);
      await forceRelease(signal);
      test.expect(await exitCodeOf(test, run)).toBe(76);
      test.expect([watchdog, ...group].filter(isRunning)).toEqual([]);
    },
  );

  it('when it is an orphan under two nested wrappers', async (test) => {
    const orphan = `trap '' TERM; sleep 170 & ${printPids}`;
    const run = start(test, 'lock', `deep ${longTtl}`, `${innerRun} ${innerLock} ${job}`, orphan);
    const { group } = await run.pids();
    await run.prints('is still running');
    await forceRelease('deep');
    test.expect(await exitCodeOf(test, run)).toBe(76);
    test.expect(group.filter(isRunning)).toEqual([]);
  });

  it.skipIf(!hasProgram('setsid'))('unless it is a daemon, even one with its own wrapper', async (test) => {
    const script = `setsid ${innerRun} ${job} & echo wrapper $!; read x`;
    const run = start(test, 'lock', `daemon ${longTtl}`, script, `${printPids}; exec sleep 170`);
    const { group } = await run.pids();
    test.onTestFinished(() => void process.kill(wrapperOf(run), 'SIGTERM'));
    await forceRelease('daemon');
    test.expect(await exitCodeOf(test, run)).toBe(76);
    test.expect(group.filter(isRunning)).toEqual(group);
  });
});

describe.concurrent('conclave run', () => {
  it('stops a nested lock under timeout when its command exits', async (test) => {
    const script = `timeout 1h ${innerLock} ${job} & read x; exit 3`;
    const run = start(test, 'run', 'shop/job --prefix=APP --start-timeout=1m --grace=200ms', script);
    const { group } = await run.pids();
    run.child.stdin.end();
    test.expect(await exitCodeOf(test, run)).toBe(3);
    test.expect(group.filter(isRunning)).toEqual([]);
  });

  it('passes credentials to the command, but not to a check', async (test) => {
    const flags = ['shop/job', '--prefix=APP', '--pass-credentials', '--check=test -z "$CONCLAVE_TOKEN"'];
    test.expect(await fixture.run(test, flags, 'test -n "$CONCLAVE_TOKEN"').status).toBe(0);
  });
});
