import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { CenterClient } from '@conclave/center-api';
import { type ConclaveClient, createClient } from '@conclave/client';
import { etcdserverpb as pb } from '@conclave/protocol';
import { type Locator, type Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { MemberCluster } from '../../members/member-cluster.js';
import { conclaveProgram, hasProgram, type MemberProcess } from '../../members/member-process.js';
import { runCommand } from '../server/command.js';
import { browserPath, obstacles } from './browser.js';
import { CenterFixture } from './center-fixture.js';
import { usePage } from './use-page.js';

const author = { kind: 'person', name: 'Ann' } as const;
const quotaBytes = 32 * 2 ** 20;

describe.skipIf(browserPath === undefined)('the Cluster page', () => {
  // Without quorum the frame's own requests fail, and the page keeps polling after its member has stopped.
  const openedPage = usePage((complaint) => /503|net::ERR_|WebSocket/.test(complaint));
  const region = (name: string): Locator => page.getByRole('region', { name, exact: true });
  const textOf = (name: string) => expect.poll(() => region(name).innerText());
  let page: Page;
  beforeAll(() => {
    page = openedPage();
  });

  describe('on three members', () => {
    const backups = mkdtempSync(join(tmpdir(), 'conclave-cluster-page-'));
    let cluster: MemberCluster;
    let connected: MemberProcess;
    let client: ConclaveClient;
    beforeAll(async () => {
      const flags = [`--quota-backend-bytes=${quotaBytes}`, `--backup-dir=${backups}`];
      cluster = await MemberCluster.create('conclave', 3, { flags });
      await cluster.start();
      connected = cluster.members[0]!;
      client = createClient({ endpoints: [connected.address], onWarning: () => undefined });
      await new CenterClient({ url: connected.url, author }).createEnv({ name: 'prod' });
    });
    afterAll(async () => {
      await client.close();
      await cluster.remove();
      rmSync(backups, { recursive: true });
    });

    const open = (path: string): Promise<unknown> => page.goto(`${connected.url}/console${path}`);
    const overwrite = (): Promise<unknown> => client.kv.put('filler', 'x'.repeat(quotaBytes / 100));

    it('shows members, quorum and the last backup', async () => {
      await client.leases.grantOnce('10m');
      await open('/prod');
      await page.getByText('No issues.').waitFor();
      await page.getByRole('link', { name: 'Cluster' }).click();
      await textOf('Quorum').toContain('3 of 3 members, 1 may fail');
      await textOf('Last backup').toMatch(/Taken by m\d on /);
      await textOf('m1').toContain('serves this console');
      for (const { name, url } of cluster.members) {
        await textOf(name).toContain(url);
        await textOf(name).toMatch(
          /Lag\s+0 entries\s+Storage\s+[\d.]+ \w+ of 32 MiB\s+Disk sync p99\s+[\d.]+ m?s/,
        );
      }
      await expect
        .poll(() =>
          page
            .locator('.member .chip')
            .allInnerTexts()
            .then((roles) => roles.sort()),
        )
        .toEqual(['Follower', 'Follower', 'Leader']);
      expect(await page.title()).toBe('Cluster · Conclave');
    });

    it('warns on the overview from 80% of the quota', async () => {
      for (let percent = 0; percent < 81; percent++) await overwrite();
      await open('/prod');
      const warning = page.getByRole('link', { name: /Storage on m\d is at \d+% of the quota/ });
      expect(await warning.innerText()).toMatch(/conclave alarm recover.*--auto-compaction-retention/s);
      await warning.click();
      await region('Quorum').waitFor();
    });

    it('charts the requests, latency, leases and size of the connected member', async () => {
      await textOf('Watchers and leases').toMatch(/Leases 1\b/);
      await textOf('Storage').toContain('Quota 32 MiB');
      for (const chart of ['Requests', 'Request latency'])
        await expect.poll(() => region(chart).locator('path.series-0').getAttribute('d')).toMatch(/^M/);
      expect(await obstacles(page)).toEqual([]);
    });

    it('names the command that recovers a full store, and the command clears the alarm', async () => {
      await expect(async () => {
        for (let writes = 0; writes < 200; writes++) await overwrite();
      }).rejects.toThrow('space');
      const alarm = page.getByRole('status').filter({ hasText: 'NOSPACE alarm' });
      const [, ...words] = (await alarm.locator('code').first().innerText()).split(' ');
      const { code, stderr } = await runCommand(process.execPath, [
        conclaveProgram,
        ...words,
        '--endpoints',
        connected.address,
      ]);
      expect(code, stderr).toBe(0);
      await page.locator('.cluster .notice').waitFor({ state: 'detached' });
    });

    it('warns about an unreachable member', async () => {
      await cluster.members[2]!.stop();
      await textOf('Quorum').toContain('2 of 3 members, none may fail');
      await textOf('m3').toContain('Unreachable');
      await open('/prod');
      await page.getByRole('link', { name: /Member m3 is unreachable/ }).waitFor();
      expect(await page.getByText('No issues.').count()).toBe(0);
    });

    it('loads without quorum', async () => {
      await cluster.members[1]!.stop('SIGKILL');
      await open('/-/cluster');
      await textOf('Quorum').toContain('1 of 3 members, no quorum');
      await textOf('m3').toContain('Unreachable at least since');
      await page.getByText('No leader: writes and locks are unavailable').waitFor();
      expect(await obstacles(page)).toEqual([]);
    });
  });

  it.skipIf(!hasProgram('etcd'))(
    'shows what a standalone center knows about etcd, and what it does not',
    async () => {
      const fixture = await CenterFixture.start('etcd');
      try {
        await page.goto(`${fixture.url}/console/-/cluster`);
        await textOf('Quorum').toContain('1 of 1 member, none may fail');
        await textOf(fixture.member.name).toMatch(/Leader.*Version\s+3\..*quota unknown/s);
        await textOf('Last backup').toContain('Unknown');
        await page.getByText('A standalone config center has no charts').waitFor();

        const { cluster } = fixture.client();
        const [member] = await cluster.members();
        const alarm = { action: pb.AlarmRequest_AlarmAction.ACTIVATE, alarm: pb.AlarmType.NOSPACE };
        await cluster.call('alarm', { ...alarm, memberID: member!.id });
        await page.getByText(`NOSPACE alarm on ${fixture.member.name}`).waitFor();
      } finally {
        await fixture.end();
      }
    },
  );
});
