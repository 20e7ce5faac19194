import { expect, it } from 'vitest';
import { listClients } from '../e2e/server/list-clients.js';
import { conclaveProgram } from '../members/member-process.js';
import { releasedProgram, releases } from '../members/released-program.js';
import { addMember, etcdctl, startCluster, story, switchTo } from './story.js';
import { Traffic } from './traffic.js';

/** It has no users and roles, and its command format is 1. */
const commit = releases['0.1.0-first'];

story(commit, () => {
  it('is upgraded member by member under load, and back, until it has its first user', async () => {
    const first = releasedProgram(commit);
    const fixture = await startCluster(commit);
    const founders = [...fixture.members];
    const traffic = new Traffic(fixture.client(founders));
    const [one, two, three] = founders;

    await switchTo(conclaveProgram, [one]);
    expect(await etcdctl(one, 'user', 'add', 'root:root')).toMatch(/upgrade or start first: m2 .*, m3 /);
    // The others do not know this request, and are not disturbed by it.
    const { clients, silent_members: silent } = await listClients(one.address);
    expect(silent).toEqual(['m2', 'm3']);
    expect(clients).toContainEqual(expect.objectContaining({ members: ['m1'], is_connected: true }));
    for (const { output } of [two, three]) expect(output).not.toMatch(/refused another member/);
    // Both releases send their state to a member of the other one.
    await addMember(fixture, 'late', conclaveProgram);
    await switchTo(conclaveProgram, [two, three]);
    const old = await addMember(fixture, 'old', first);
    expect(await etcdctl(one, 'role', 'add', 'app')).toMatch(/upgrade or start first: old /);
    await switchTo(first, founders);
    await switchTo(conclaveProgram, [...founders, old]);
    expect(await traffic.end()).toEqual([]);

    // The first role is rejected until all members are connected.
    await expect.poll(() => etcdctl(one, 'role', 'add', 'app'), { interval: 500 }).toBe('Role app created');
    await two.stop();
    two.program = first;
    expect(await two.startExpectingEnd()).not.toBe(0);
    expect(two.output).toMatch(/format 2.*[Ss]tart the version/);
    await switchTo(conclaveProgram, [two]);
    expect(await etcdctl(two, 'role', 'list')).toBe('app');
  });
});
