import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { Operator } from '../../e2e/cli/operator.js';
import { ClusterFixture } from '../../e2e/cluster/cluster-fixture.js';
import { patience } from '../../e2e/cluster/shop-fixture.js';
import { runCommand } from '../../e2e/server/command.js';
import { MemberProcess } from '../../members/member-process.js';
import { restoreMember } from '../../members/restore-member.js';
import { countVoters, directions, programsOf, switchTo } from '../story.js';

/** Restores a backup of the voter with one build at the address of a listed member, and starts it with another. */
async function startRestored(
  voter: MemberProcess,
  listed: MemberProcess,
  from: string,
  to: string,
): Promise<void> {
  const backup = join(voter.directory, 'backup.db');
  await new Operator(voter.address).run(['snapshot', 'save', backup]);
  const { name, clientPort, peerPort, peerUrl } = listed;
  const place = { name, clientPort, peerPort, initialCluster: `${name}=${peerUrl}`, state: 'new' } as const;
  const restored = await MemberProcess.create('conclave', { place, flags: ['--restore-grace=0s'] });
  onTestFinished(() => restored.remove());
  restored.program = from;
  await restoreMember(restored, backup);
  restored.program = to;
  await restored.start();
}

export function pendingPromotion(commit: string): void {
  it.for(directions)(
    'rejects a restore next to its cluster, and promotes a second voter after %s',
    async (direction) => {
      const [from, to] = programsOf(commit, direction);
      const fixture = await ClusterFixture.start(1, {}, 'conclave', from);
      onTestFinished(() => fixture.end());
      const [voter] = fixture.members;
      const joining = await fixture.cluster.prepareJoining('b');
      joining.program = from;
      const addition = [
        'member',
        'add',
        'b',
        `--peer-urls=${joining.peerUrl}`,
        `--endpoints=${voter.address}`,
      ];
      const { code, stderr } = await runCommand(process.execPath, [to, ...addition]);
      expect(code, stderr).toBe(0);

      await switchTo(to, [voter]);
      expect(await countVoters(voter)).toBe(1);
      await expect(startRestored(voter, joining, from, to)).rejects.toThrow(
        'the restore would split cluster',
      );

      await joining.start();
      await expect.poll(() => countVoters(voter), patience).toBe(2);
      await expect.poll(() => existsSync(join(voter.dataDirectory, 'member/promotion.json'))).toBe(false);
    },
  );
}
