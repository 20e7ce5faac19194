import { expect, it } from 'vitest';
import { conclaveProgram } from '../../members/member-process.js';
import { releasedProgram } from '../../members/released-program.js';
import { addMember, etcdctl, startCluster, switchTo } from '../story.js';
import { Traffic } from '../traffic.js';

export function rollingUpgrade(commit: string): void {
  it('is upgraded and downgraded member by member under load, and loses no write', async () => {
    const previous = releasedProgram(commit);
    const fixture = await startCluster(commit);
    const founders = [...fixture.members];
    const [one, two, three] = founders;
    // The first role is rejected until all members are connected.
    await expect
      .poll(() => etcdctl(one, 'role', 'add', 'before'), { interval: 500 })
      .toBe('Role before created');
    const traffic = new Traffic(fixture.client(founders));

    // Each release sends a snapshot to a member of the other one.
    const late = await addMember(fixture, 'late', conclaveProgram);
    await switchTo(conclaveProgram, founders);
    expect(await etcdctl(two, 'role', 'add', 'during')).toBe('Role during created');
    const old = await addMember(fixture, 'old', previous);
    await switchTo(previous, [...founders, late]);

    expect(await traffic.end()).toEqual([]);
    for (const member of [three, late, old])
      expect(await etcdctl(member, 'role', 'list')).toBe('before\nduring');
    const counts = fixture.members.map(
      async (member) =>
        (await fixture.client([member]).kv.range('t/', { prefix: true, countOnly: true })).count,
    );
    expect(new Set(await Promise.all(counts)).size).toBe(1);
  });
}
