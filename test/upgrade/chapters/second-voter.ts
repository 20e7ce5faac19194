import { existsSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { Operator } from '../../e2e/cli/operator.js';
import { ClusterFixture } from '../../e2e/cluster/cluster-fixture.js';
import { connect, patience } from '../../e2e/cluster/shop-fixture.js';
import { runCommand } from '../../e2e/server/command.js';
import { conclaveProgram, MemberProcess } from '../../members/member-process.js';
import { releasedProgram } from '../../members/released-program.js';
import { restoreMember } from '../../members/restore-member.js';
import { countVoters, switchTo } from '../story.js';

/** For a release without `promotion.json` and `formerPeerUrls`. The tests share one voter, and run in order. */
export function secondVoter(commit: string): void {
  describe('a cluster of one voter', () => {
    let fixture: ClusterFixture;
    let voter: MemberProcess;
    let joining: MemberProcess;
    let cli: Operator;
    const hasPromotionFile = (): boolean => existsSync(join(voter.dataDirectory, 'member/promotion.json'));
    const addition = (): string[] => ['member', 'add', 'b', `--peer-urls=${joining.peerUrl}`];

    async function removeJoined(): Promise<void> {
      await vi.waitFor(() => cli.run('member remove b'), patience);
      // 0.4.0 stores the removal's commit index with the next write. Restarted before that, it waits for b's vote.
      await cli.run('put removed b');
      await joining.stop('SIGKILL');
      rmSync(joining.dataDirectory, { recursive: true });
    }

    beforeAll(async () => {
      fixture = await ClusterFixture.start(1);
      [voter] = fixture.members;
      cli = new Operator(voter.address);
      joining = await fixture.cluster.prepareJoining('b');
      joining.program = releasedProgram(commit);
    });
    afterAll(() => fixture.end());

    it('keeps serving after a downgrade with a pending promotion', async () => {
      await cli.run(addition());
      expect(hasPromotionFile()).toBe(true);
      await switchTo(releasedProgram(commit), [voter]);
      await cli.run('put greeting hello');
    });

    it('is found by a current member that is restored at a listed address, but not by a downgraded one', async () => {
      const backup = join(voter.directory, 'backup.db');
      await cli.run(['snapshot', 'save', backup]);
      const { name, clientPort, peerPort, peerUrl } = joining;
      const place = { name, clientPort, peerPort, initialCluster: `b=${peerUrl}`, state: 'new' } as const;
      const restored = await MemberProcess.create('conclave', { place, flags: ['--restore-grace=0s'] });
      onTestFinished(() => restored.remove());
      await restoreMember(restored, backup);
      const identity = readFileSync(join(restored.dataDirectory, 'member/identity.json'), 'utf8');
      expect(JSON.parse(identity)).toMatchObject({ formerPeerUrls: expect.arrayContaining([voter.peerUrl]) });
      await expect(restored.start()).rejects.toThrow('the restore would split cluster');

      await switchTo(releasedProgram(commit), [restored]);
      expect((await connect(restored).kv.get('greeting'))?.text).toBe('hello');
    });

    it('leaves the promotion to an operator while it is downgraded', async () => {
      await joining.start();
      expect(await countVoters(voter)).toBe(1);
      await vi.waitFor(() => cli.run('member promote b'), patience);
      expect(await countVoters(voter)).toBe(2);
      await removeJoined();
    });

    it('adds a voter at once for the current CLI while it is downgraded', async () => {
      await cli.run(addition());
      expect(await countVoters(voter)).toBe(2);
      await joining.start();
      await removeJoined();
    });

    it('deletes the outdated file after an upgrade, and promotes a member of the release', async () => {
      expect(hasPromotionFile()).toBe(true);
      await switchTo(conclaveProgram, [voter]);
      await expect.poll(hasPromotionFile).toBe(false);
      await cli.run(addition());
      expect(await countVoters(voter)).toBe(1);
      await joining.start();
      expect(await countVoters(voter)).toBe(2);
      await removeJoined();
    });

    it('adds a voter at once for the CLI of the release', async () => {
      const words = [releasedProgram(commit), ...addition(), `--endpoints=${voter.address}`];
      const { code, stderr } = await runCommand(process.execPath, words);
      expect(code, stderr).toBe(0);
      expect(await countVoters(voter)).toBe(2);
    });
  });
}
