import { readFileSync } from 'node:fs';
import { expect, it, vi } from 'vitest';
import { Operator } from '../../e2e/cli/operator.js';
import { clusterFlag, createMembers } from '../in-process-member.js';

/** The `conclave` commands in the code blocks of one section. */
function commandsOf(page: string, heading: string): string[] {
  const text = readFileSync(new URL(`../../../docs/operations/${page}`, import.meta.url), 'utf8');
  const section = text.split(/^## /m).find((part) => part.startsWith(heading)) ?? '';
  return [...section.matchAll(/^conclave ([^#\n]+)/gm)].map((match) => match[1].trim());
}

it.each([
  ['troubleshooting.md', 'Recover from quorum loss', 'b', /^$/],
  ['cluster.md', 'Add a member', 'd', /^$/],
  ['cluster.md', 'Add a second voter', 'b', /promoted automatically/],
])('%s, "%s": a single member keeps serving while another joins', async (page, heading, name, notice) => {
  const members = await createMembers('first', name);
  const [first, joining] = members;
  await first.start();
  const cli = new Operator(first.address);
  const [add, ...rest] = commandsOf(page, heading);
  expect((await cli.run(add.replace(/http:\S+/, joining.peerUrl))).stderr).toMatch(notice);
  await cli.run('put before start');
  await joining.start(clusterFlag(members), '--initial-cluster-state=existing');
  for (const command of rest) await vi.waitFor(() => cli.run(command));
  expect(await cli.json('member list')).toMatchObject([{ isLearner: false }, { isLearner: false }]);
  expect(await new Operator(joining.address).text('get before')).toContain('start');
});
