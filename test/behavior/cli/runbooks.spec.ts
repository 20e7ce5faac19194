import { expect, it, vi } from 'vitest';
import { codeWith } from '../../docs/markdown.js';
import { Operator } from '../../e2e/cli/operator.js';
import { clusterFlag, createMembers } from '../in-process-member.js';

/** The manual's commands for a member that joins, also after a recovery from quorum loss. */
const runbook = await codeWith('docs/operations/maintenance.md', 'member add b');
const [add, promote] = runbook.match(/(?<=^conclave )member (add|promote) .*/gm)!;

it.each([
  ['as a learner', [add, promote], /^$/],
  ['as the second voter', [add.replace(' --learner', '')], /promoted automatically/],
])('a single member keeps serving while another joins %s', async (_, [addition, ...rest], notice) => {
  const members = await createMembers('first', 'b');
  const [first, joining] = members;
  await first.start();
  const cli = new Operator(first.address);
  expect((await cli.run(addition.replace(/https:\S+/, joining.peerUrl))).stderr).toMatch(notice);
  await cli.run('put before start');
  await joining.start(clusterFlag(members), '--initial-cluster-state=existing');
  for (const command of rest) await vi.waitFor(() => cli.run(command));
  expect(await cli.json('member list')).toMatchObject([{ isLearner: false }, { isLearner: false }]);
  expect(await new Operator(joining.address).text('get before')).toContain('start');
});
