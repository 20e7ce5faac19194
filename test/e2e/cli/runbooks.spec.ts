import { readFileSync } from 'node:fs';
import { expect, it, onTestFinished, vi } from 'vitest';
import { MemberCluster } from '../../members/member-cluster.js';
import { Operator } from './operator.js';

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
  const cluster = await MemberCluster.create('conclave', 1);
  onTestFinished(() => cluster.remove());
  await cluster.start();
  const cli = new Operator(cluster.members[0].address);
  const joining = await cluster.prepareJoining(name);
  const [add, ...rest] = commandsOf(page, heading);
  expect((await cli.run(add.replace(/http:\S+/, joining.peerUrl))).stderr).toMatch(notice);
  await cli.run('put before start');
  await joining.start();
  for (const command of rest) await vi.waitFor(() => cli.run(command));
  expect(await cli.json('member list')).toMatchObject([{ isLearner: false }, { isLearner: false }]);
  expect(await new Operator(joining.address).text('get before')).toContain('start');
});
