import { readFileSync } from 'node:fs';
import { type ConclaveClient } from '@conclave/client';
import { beforeAll, describe, it, type TestContext } from 'vitest';
import { useFixture } from '../../behavior/behavior-fixture.js';
import { MemberProcess } from '../../members/member-process.js';
import { isRunning, LockProcess, printPids, stubborn } from './lock-process.js';

const fixture = useFixture({ flags: ['--center=off'] });
let client: ConclaveClient;
beforeAll(() => void (client = fixture.client()));

/** For tests that wait for the deadline. The others use a TTL that outlasts the test. */
const shortTtl = '--ttl=6s';
const longTtl = '--ttl=1h --grace=1s';

async function hold(test: TestContext, flags: string, script = stubborn, address = fixture.member.address) {
  const run = new LockProcess(test, `--endpoints=${address} ${flags}`, script);
  return { run, ...(await run.pids()) };
}

/** Acquires the lock, and returns the processes that were still running at that moment. */
function overlap(name: string, group: readonly number[]): Promise<number[]> {
  return client.locks.mutex(name).run(() => Promise.resolve(group.filter(isRunning)));
}

describe.concurrent('the process group gets SIGTERM, then SIGKILL', () => {
  it('when the wrapper and its own group are killed', async (test) => {
    const { run, group, watchdog } = await hold(test, `killed ${longTtl}`);
    process.kill(-run.child.pid!, 'SIGKILL');
    test.expect(await run.result()).toMatchObject({ status: 'SIGKILL', stderr: '' });
    test.expect(run.stdout).toContain('TERM');
    await test.expect.poll(() => [watchdog, ...group].filter(isRunning)).toEqual([]);
  });

  it('before the next holder starts, when the wrapper is paused', async (test) => {
    const { run, group } = await hold(test, `paused ${shortTtl}`);
    run.child.kill('SIGSTOP');
    test.expect(await overlap('paused', group)).toEqual([]);
    run.child.kill('SIGCONT');
    test.expect(await run.status).toBe(76);
    test.expect(run.stdout).toContain('TERM');
    test.expect(run.stderr).toMatch(/lock 'paused' was lost: its lease was not renewed.*was stopped/);
  });

  it('when the store stops responding, even if the watchdog is paused', async (test) => {
    const lost = await MemberProcess.create('conclave');
    test.onTestFinished(() => lost.remove());
    await lost.start();
    const { run, group, watchdog } = await hold(test, `outage ${shortTtl}`, stubborn, lost.address);
    process.kill(watchdog, 'SIGSTOP');
    process.kill(lost.pid, 'SIGSTOP');
    test.expect(await run.status).toBe(76);
    test.expect(run.stdout).toContain('TERM');
    test.expect(group.filter(isRunning)).toEqual([]);
  });

  it('when the key is deleted', async (test) => {
    const { run, group } = await hold(test, `forced ${longTtl}`);
    const [holder] = await client.locks.mutex('forced').queue();
    await client.kv.delete(holder!.key);
    test.expect(await run.status).toBe(76);
    test.expect(run.stdout).toContain('TERM');
    test.expect(run.stderr).toContain('force release');
    test.expect(group.filter(isRunning)).toEqual([]);
  });

  it('before the lock is released, when the watchdog is killed', async (test) => {
    const { run, group, watchdog } = await hold(test, `watchdog ${longTtl}`);
    // The command can print before the watchdog has reported its ID. The title is set after that report.
    await test.expect
      .poll(() => readFileSync(`/proc/${watchdog}/cmdline`, 'latin1'))
      .toContain(` ${group[0]}`);
    process.kill(watchdog, 'SIGKILL');
    test.expect(await overlap('watchdog', group)).toEqual([]);
    test.expect(await run.status).toBe(125);
    test.expect(run.stdout).toContain('TERM');
    test.expect(run.stderr).toContain('the watchdog process died');
  });
});

describe.concurrent('the command keeps its status', () => {
  it('when it runs for longer than the TTL', async (test) => {
    const { run } = await hold(test, `long ${shortTtl}`, `${printPids}; sleep 6.5`);
    test.expect(await run.result()).toMatchObject({ status: 0, stderr: '' });
  });

  it('when it finishes in time while the wrapper is paused', async (test) => {
    const { run, group } = await hold(test, `finished ${shortTtl}`, `${printPids}; read x; exit 5`);
    run.child.kill('SIGSTOP');
    run.child.stdin.end();
    await overlap('finished', group);
    run.child.kill('SIGCONT');
    test.expect(await run.status).toBe(5);
  });
});
