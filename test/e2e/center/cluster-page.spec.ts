import { etcdserverpb as pb } from '@conclave/protocol';
import { describe, expect, it, onTestFinished } from 'vitest';
import { hasProgram } from '../../members/member-process.js';
import { browserPath } from './browser.js';
import { CenterFixture } from './center-fixture.js';
import { usePage } from './use-page.js';

describe.skipIf(browserPath === undefined || !hasProgram('etcd'))('the Cluster page', () => {
  // The page keeps polling after its member has stopped.
  const page = usePage((complaint) => /status of 503|net::ERR_|WebSocket/.test(complaint));
  const textOf = (name: string) =>
    expect.poll(() => page().getByRole('region', { name, exact: true }).innerText());

  it('shows what a standalone center knows about etcd, and what it does not', async () => {
    const fixture = await CenterFixture.start('etcd');
    onTestFinished(() => fixture.end());
    await page().goto(`${fixture.url}/console/-/cluster`);
    await textOf('Quorum').toContain('1 of 1 member, none may fail');
    await textOf(fixture.member.name).toMatch(/Leader.*Version\s+3\..*quota unknown/s);
    await textOf('Last backup').toContain('Unknown');
    await page().getByText('A standalone config center has no charts').waitFor();

    const { cluster } = fixture.client();
    const [member] = await cluster.members();
    const alarm = { action: pb.AlarmRequest_AlarmAction.ACTIVATE, alarm: pb.AlarmType.NOSPACE };
    await cluster.call('alarm', { ...alarm, memberID: member!.id });
    await page().getByText(`NOSPACE alarm on ${fixture.member.name}`).waitFor();
  });
});
