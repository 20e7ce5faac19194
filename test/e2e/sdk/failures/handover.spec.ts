import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { describe, expect, it, onTestFinished } from 'vitest';
import { useSamples } from '../../../docs/samples.js';
import { type Fixture } from '../../../members/member-fixture.js';
import { quickTargets } from '../../../members/targets.js';
import { PageProgram } from '../page-program.js';
import { sdkFolder } from '../sdk-folder.js';
import { shareMembers } from '../test-members.js';

const samples = await useSamples('shutdown-handover');
const sharedMember = shareMembers();

/** No test lasts this long, so only a handover can free a key. */
const ttl = '10m';
const always = { ttl, releaseOnExit: 'always' } as const;

/** Starts a process that leads the election `e`, and holds the lock `plain` with the same lease but without the option. */
async function startLeader({ member }: Fixture, afterwards = ''): Promise<ChildProcess> {
  const program = `
    import { createClient } from '@conclave/client';
    const client = createClient({ endpoints: ['${member.url}'] });
    const leadership = await client.elections.election('e', ${JSON.stringify(always)}).campaign();
    const lock = await client.locks.mutex('plain', { ttl: '${ttl}' }).acquire();
    console.log('leads');
    ${afterwards}`;
  const child = spawn(process.execPath, ['--input-type=module', '--eval', program], {
    cwd: sdkFolder,
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  onTestFinished(() => void child.kill('SIGKILL'));
  const [line] = await Promise.race([once(createInterface(child.stdout), 'line'), once(child, 'close')]);
  expect(line).toBe('leads');
  return child;
}

describe.each(quickTargets)("releaseOnExit: 'always' on %s", (kind) => {
  it('keeps the key of a frozen leader, and hands over when it is killed', async () => {
    const fixture = await sharedMember(kind);
    const leader = await startLeader(fixture);
    const { elections, locks } = fixture.client();
    const election = elections.election('e', always);
    const first = await election.leader();
    leader.kill('SIGSTOP');
    // A client's first claim with the option waits until it has checked every other process.
    await new Promise<void>((queued, failed) => {
      election.campaign({ onQueued: () => queued() }).catch(failed);
    });
    expect(await election.leader()).toEqual(first);
    leader.kill('SIGKILL');
    await expect.poll(async () => (await election.leader())?.term).toBeGreaterThan(first?.term ?? Infinity);
    expect(await locks.mutex('plain').tryAcquire()).toBeNull();
  });

  it('hands over to a process that starts after the kill', async () => {
    const fixture = await sharedMember(kind);
    const leader = await startLeader(fixture);
    leader.kill('SIGKILL');
    await once(leader, 'close');
    const { elections } = fixture.client();
    expect(await elections.election('e').leader()).not.toBeNull();
    expect((await elections.election('e', always).campaign()).isHeld()).toBe(true);
  });

  it('hands over between two processes that run the sample of the manual', async () => {
    const fixture = await sharedMember(kind);
    const program = `
      import { createClient } from '@conclave/client';
      const client = createClient({ endpoints: ['${fixture.member.url}'] });
      ${samples.take("election('billing'").code}
      await election.campaign();
      console.log('leads');`;
    const { elections, leases } = fixture.client();
    const leader = new PageProgram(program, fixture.address);
    await leader.printed('leads');
    const [lease] = await leases.list();
    const next = new PageProgram(program, fixture.address);
    await expect.poll(() => elections.election('billing').candidates()).toHaveLength(2);
    // The test renews the lease, so only a handover can free the key.
    const adopted = await leases.adopt(lease);
    leader.child.kill('SIGKILL');
    await next.printed('leads');
    expect((await leases.timeToLive(adopted.id, { keys: true })).keys).toEqual([]);
    expect(await leases.list()).toContain(lease);
  });

  it('does not keep a process running that holds nothing', async () => {
    const fixture = await sharedMember(kind);
    await fixture.client().locks.mutex('peer', always).acquire();
    const leader = await startLeader(fixture, 'await lock.release(); await leadership.resign();');
    await expect.poll(() => leader.exitCode).toBe(0);
  });
});
