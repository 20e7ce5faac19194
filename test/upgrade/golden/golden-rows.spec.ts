import { type CenterClient } from '@conclave/center-api';
import * as currentSdk from '@conclave/client';
import { type InternalConfigOptions } from '@conclave/client/internal';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { decodeVerdictRow, openVerdictRoot } from '../../../apps/center/src/fleet/verdict/verdict-row.js';
import { servingRequests } from '../../e2e/center/served-requests.js';
import { connect, env, instanceOf, patience } from '../../e2e/cluster/shop-fixture.js';
import { centerOf, password } from '../../e2e/cluster/upgrade-center.js';
import { MemberProcess, preloading } from '../../members/member-process.js';
import { extract, readCenterRecord } from './archive.js';
import { type CenterRecord, versionsSince } from './center-content.js';
import { drafts } from './draft-content.js';
import { apps, readFleet } from './fleet-content.js';
import { build, mainOf, selectionOf } from './released-fleet.js';

/** By then a follow-up is outdated, and observed failures and missing instances are still listed. */
const downtimeMs = 10 * 60_000;
const auth = { username: 'root', password };

/** Sets the clock of a member and its center, so that no row expires, whatever today's date is. */
function clockAt(time: number): NodeJS.ProcessEnv {
  const offset = time - Number(process.hrtime.bigint() / 1_000_000n);
  const script = `Date.now = () => ${offset} + Number(process.hrtime.bigint() / 1_000_000n)`;
  const options = preloading.NODE_OPTIONS ?? process.env['NODE_OPTIONS'] ?? '';
  return { NODE_OPTIONS: `${options} --import data:text/javascript,${encodeURIComponent(script)}` };
}

// Each test has its own namespaces.
describe.for(versionsSince('0.5.0'))('the config center with the rows of %s', (version) => {
  let member: MemberProcess;
  let record: Required<CenterRecord>;
  let root: CenterClient;

  beforeAll(async () => {
    member = await MemberProcess.create('conclave');
    extract(version, member.directory);
    record = readCenterRecord(member.directory) as Required<CenterRecord>;
    member.environment = clockAt(record.recordedAt + downtimeMs);
    await member.startWithCenter();
    root = centerOf(member, 'root');
    // The center accepts requests before it has loaded the rows of instances and of the journal.
    await vi.waitFor(() => root.allProgress(env), patience);
  });
  afterAll(() => member.remove());

  function startInstance(
    app: string,
    options: Partial<InternalConfigOptions> = {},
  ): currentSdk.ConclaveClient {
    const client = connect(member, currentSdk, {
      ...instanceOf('current', { app, build, ...options }),
      auth,
    });
    client.config.document$('main').subscribe();
    return client;
  }

  /** The open row of an app's verdict as the archive has it. The center may have changed it since. */
  async function openRowOf(app: string): Promise<string> {
    const { kv } = connect(member, currentSdk, { auth });
    const revision = BigInt(record.fleet.revision);
    const { entries } = await kv.range(`${openVerdictRoot}${env}/${app}/`, { prefix: true, revision });
    return entries[0].text;
  }

  it('shows verdicts, a rollout, missing instances and declared keys as that release did', async () => {
    const views = await readFleet(root, record.fleet.rollout);
    expect(views).toMatchObject(record.fleet.views);
    const findings = [{ comparison: { route: 'POST /pay', past: { affected: 0, total: 40 } } }];
    const worst = [{ name: 'POST /pay' }, { name: 'job invoices' }];
    expect(views).toMatchObject({
      laterFailure: { state: 'working', bake: { ms: 3_000 }, laterFailure: { findings } },
      recovered: { state: 'failed', recovery: 'ended', work: { apps: [{ worst }], findings } },
      rollout: { state: 'aborted', requests: { apps: [{ worst }], findings } },
      missing: [{ instance: 'first' }, { instance: 'second' }],
      declared: { keys: [{ path: 'mode' }] },
    });
  });

  it('counts failed starts', async () => {
    expect(await root.progress(mainOf(apps.failedStarts))).toMatchObject({ release: '1', failedStarts: 2 });
  });

  it('shows an observed failure', async () => {
    expect(await root.progress(mainOf(apps.laterFailure))).toMatchObject({
      release: '2',
      hasObservedFailure: true,
    });
  });

  it('ends a follow-up without a second rollback', async () => {
    const name = mainOf(apps.followedUp);
    expect(JSON.parse(await openRowOf(name.app))).toMatchObject({
      version: 2,
      verdict: { recovery: 'pending' },
    });
    await expect
      .poll(() => root.verdict(name, '2'), patience)
      .toMatchObject({ state: 'failed', rollback: { documents: [{ release: '3' }] }, recovery: 'unknown' });
    expect(await root.releases(name)).toHaveLength(3);
  });

  it('continues a bake with the counts from before its release', async () => {
    const name = mainOf(apps.baking);
    const row = decodeVerdictRow(await openRowOf(name.app));
    expect(row).toMatchObject({
      earlierDeaths: [{ instance: 'crashed', build }],
      requests: { pasts: [{ build }] },
    });
    startInstance(
      name.app,
      servingRequests(() => 500),
    );
    const comparison = { route: 'POST /pay', past: { affected: 0, total: 40 } };
    await expect
      .poll(() => root.verdict(name, '2'), patience)
      .toMatchObject({
        state: 'pending',
        bake: { ms: 3_600_000 },
        expectErrors: 'a migration',
        work: { findings: [{ effect: 'expected', comparison }] },
      });
  });

  it('does not send a draft that crashed an instance to another instance', async () => {
    const app = apps.crashedCheck;
    const checked: unknown[] = [];
    startInstance(app).config.addValidator((views) => {
      checked.push(views.get('main')?.tree['mode']);
      return [];
    });
    await expect.poll(() => root.progress(mainOf(app)), patience).toMatchObject({ applied: 1 });
    const { preflight } = await root.release({
      ...selectionOf(app),
      dryRun: true,
      preflight: { block: true },
    });
    expect(preflight?.groups).toMatchObject([{ state: 'rejected', begunBy: 'crashed', isRemembered: true }]);
    expect(checked).not.toContain('crash');
  });

  it('keeps the changes of an aborted rollout apart in their draft', async () => {
    const { draft } = await root.namespace(mainOf(apps.aborted));
    expect(draft).toMatchObject({
      changes: [{ path: 'mode', before: 'good', after: 'bad' }],
      aborted: { rollout: record.fleet.rollout.id, paths: ['mode'] },
    });
  });

  it.for([
    { name: drafts.stale, conflicts: ['first', 'second'] },
    { name: drafts.partlyResolved, conflicts: ['second'] },
  ])('merges and releases the draft $name.namespace', async ({ name, conflicts }) => {
    const { app, namespace } = name;
    const release = (): Promise<unknown> => root.release({ env, documents: [{ app, namespace }] });
    const { draft } = await root.namespace(name);
    expect(draft?.conflicts?.map(({ path }) => path)).toEqual(conflicts);
    await expect(release()).rejects.toThrow('second');

    const keepDraft = conflicts.filter((path) => path !== 'second');
    await root.editDraft(name, { keepDraft, takeRelease: ['second'] });
    await release();
    const { current } = await root.namespace(name);
    expect(current?.content).toMatch(
      /^# Limits\nfirst: 3\nsecond: 1\ndrafted: 3\nrolledBack: 1\ntoken: .*\n$/,
    );
    expect(current).toMatchObject({
      extends: ['platform/defaults'],
      lastChanges: { drafted: { by: { name: 'bob' } }, token: { by: { name: 'root' } } },
    });
    expect((await root.secrets.reveal(name, { path: 'token' })).value).toBe('drafted-secret');
  });
});
