// The end-to-end test of the quick tier: real processes and sockets, and no system package.
import { type ConclaveClient } from '@conclave/client';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { conclaveProgram, type MemberProcess } from '../members/member-process.js';
import { Retries } from './center/retries.js';
import { ClusterFixture } from './cluster/cluster-fixture.js';
import { runCommand } from './server/command.js';

describe('a member with config center, CLI and SDK', () => {
  let fixture: ClusterFixture;
  let service: ConclaveClient;

  async function config({ url }: MemberProcess, command: string, ...args: string[]): Promise<void> {
    const all = [conclaveProgram, 'config', command, 'shop/billing', ...args, '--env', 'prod'];
    const environment = { CONCLAVE_CENTER_URL: url, CONCLAVE_AUTHOR: 'Ann' };
    const { code, stderr } = await runCommand(process.execPath, all, { environment });
    expect(code, stderr).toBe(0);
  }

  beforeAll(async () => {
    fixture = await ClusterFixture.start(1);
    await fixture.members[0].waitForCenter();
    service = fixture.client(fixture.members, {
      requestTimeout: '30s',
      scope: 'global',
      config: { app: 'shop', env: 'prod', cache: false, environment: {} },
    });
  });
  afterAll(() => fixture.end());

  it('delivers releases to a running service', async () => {
    const [member] = fixture.members;
    await config(member, 'set', 'retry.max=3', '--create');
    await config(member, 'release');
    const retries = await service.config.ref(Retries);
    expect(retries.value.max).toBe(3);
    await config(member, 'set', 'retry.max=5');
    await config(member, 'release', '--wait', '100%', '--bake', '1s');
    await expect.poll(() => retries.value.max).toBe(5);
  });

  it('serves the console', async () => {
    const response = await fetch(`${fixture.members[0].url}/console/`);
    expect([response.status, await response.text()]).toEqual([200, expect.stringContaining('<script')]);
  });

  it('grants a lock to one client at a time, with increasing fencing tokens', async () => {
    const rival = fixture.client().locks.mutex('invoices');
    const first = await service.locks.mutex('invoices').acquire();
    const { token } = first.fence();
    expect(await rival.tryAcquire()).toBeNull();
    const waiting = rival.acquire();
    await first.release();
    const second = await waiting;
    expect(second.fence().token).toBeGreaterThan(token);
    await second.release();
  });
});
