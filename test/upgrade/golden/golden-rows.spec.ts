import { attemptsOf, type CenterClient, type Instance } from '@conclave/center-api';
import * as currentSdk from '@conclave/client';
import { internal, type InternalConfigOptions } from '@conclave/client/internal';
import { afterAll, beforeAll, describe, it, vi } from 'vitest';
import { policyKey } from '../../../apps/center/src/catalogue/env-policy-row.js';
import { decodeVerdictRow, openVerdictRoot } from '../../../apps/center/src/fleet/verdict/verdict-row.js';
import { servingRequests } from '../../e2e/center/served-requests.js';
import { env, instanceOf, patience } from '../../e2e/cluster/shop-fixture.js';
import { centerOf, password } from '../../e2e/cluster/upgrade-center.js';
import { MemberProcess } from '../../members/member-process.js';
import { extract, isAtLeast, readCenterRecord, versionsSince } from './archive.js';
import { type CenterRecord } from './center-content.js';
import { drafts, unmergeableDraft } from './draft-content.js';
import { approvedRelease, productionEnvs } from './environment-content.js';
import { apps, laterApps, readFleet } from './fleet-content.js';
import { build, mainOf, script, selectionOf } from './released-fleet.js';

/** By then a follow-up is outdated, and observed failures and missing instances are still listed. */
const downtimeMs = 10 * 60_000;
const auth = { username: 'root', password };

/** Sets the clock of a member and its center, so that no row expires, whatever today's date is. */
function clockAt(time: number): NodeJS.ProcessEnv {
  const offset = time - Number(process.hrtime.bigint() / 1_000_000n);
  const script = `Date.now = () => ${offset} + Number(process.hrtime.bigint() / 1_000_000n)`;
  const options = process.env['NODE_OPTIONS'] ?? '';
  return { NODE_OPTIONS: `${options} --import data:text/javascript,${encodeURIComponent(script)}` };
}

/** The center does not interpret what an unsupported SDK has reported about its capabilities and namespaces. */
function asUnsupported(instance: Instance): object {
  const namespaces = instance.namespaces.map(({ app, namespace, release }) => ({
    app,
    namespace,
    release,
    state: 'unknown',
  }));
  return { ...instance, isUnsupported: true, capabilities: [], namespaces };
}

// Each test has its own namespaces, and most of their time is spent waiting for verdicts.
describe.for(versionsSince('0.5.0'))(
  'the config center with the rows of %s',
  { concurrent: true },
  (version) => {
    let member: MemberProcess;
    let record: Required<CenterRecord>;
    let root: CenterClient;
    const clients: currentSdk.ConclaveClient[] = [];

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
    afterAll(async () => {
      await Promise.allSettled(clients.map((client) => client.close({ drain: '1s' })));
      await member.remove();
    });

    function connect(options: Partial<currentSdk.ClientOptions> = {}): currentSdk.ConclaveClient {
      const client = currentSdk.createClient({
        endpoints: [member.address],
        auth,
        onWarning: () => undefined,
        ...options,
      });
      clients.push(client);
      return client;
    }

    function startInstance(
      app: string,
      options: Partial<InternalConfigOptions> = {},
    ): currentSdk.ConclaveClient {
      const client = connect(instanceOf('current', { app, build, ...options }));
      client.config.document$('main').subscribe();
      return client;
    }

    /** The open row of an app's verdict as the archive has it. The center may have changed it since. */
    async function openRowOf(app: string): Promise<string> {
      const { kv } = connect();
      const revision = BigInt(record.fleet.revision);
      const { entries } = await kv.range(`${openVerdictRoot}${env}/${app}/`, { prefix: true, revision });
      return entries[0].text;
    }

    it('shows verdicts, a rollout, missing instances and declared keys as that release did', async ({
      expect,
    }) => {
      const views = await readFleet(root, record.fleet.rollout);
      const { missing } = record.fleet.views;
      expect(views).toMatchObject({
        ...record.fleet.views,
        missing: isAtLeast(version, '0.6.0') ? missing : missing.map(asUnsupported),
      });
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

    it('counts failed starts', async ({ expect }) => {
      expect(await root.progress(mainOf(apps.failedStarts))).toMatchObject({ release: '1', failedStarts: 2 });
    });

    it('shows an observed failure', async ({ expect }) => {
      expect(await root.progress(mainOf(apps.laterFailure))).toMatchObject({
        release: '2',
        hasObservedFailure: true,
      });
    });

    it('ends a follow-up without a second rollback', async ({ expect }) => {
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

    it('continues a bake with the counts from before its release', async ({ expect }) => {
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

    it('does not send a draft that crashed an instance to another instance', async ({ expect }) => {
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
      expect(preflight?.groups).toMatchObject([
        { state: 'rejected', begunBy: 'crashed', isRemembered: true },
      ]);
      expect(checked).not.toContain('crash');
    });

    it('keeps the changes of an aborted rollout apart in their draft', async ({ expect }) => {
      const { draft } = await root.namespace(mainOf(apps.aborted));
      expect(draft).toMatchObject({
        changes: [{ path: 'mode', before: 'good', after: 'bad' }],
        aborted: { rollout: record.fleet.rollout.id, paths: ['mode'] },
      });
    });

    it.for([
      { name: drafts.stale, conflicts: ['first', 'second'] },
      { name: drafts.partlyResolved, conflicts: ['second'] },
    ])('merges and releases the draft $name.namespace', async ({ name, conflicts }, { expect }) => {
      const { app, namespace } = name;
      const release = (): Promise<unknown> =>
        root.release({ env, documents: [{ app, namespace }], includeOthers: true });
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

    if (isAtLeast(version, '0.6.0')) declareLaterTests();

    /** The rows that archives have from 0.6.0 on. */
    function declareLaterTests(): void {
      it.for([
        { name: productionEnvs.created, hasRow: true },
        { name: productionEnvs.withRollback, hasRow: true },
        { name: productionEnvs.withoutPause, hasRow: true },
        { name: productionEnvs.imported, hasRow: false },
        { name: productionEnvs.markedLater, hasRow: false },
      ])(
        'protects the production environment $name, whatever its stored policy says',
        async ({ name, hasRow }, { expect }) => {
          const { kv } = connect();
          const { entries } = await kv.range(policyKey(name), { revision: BigInt(record.fleet.revision) });
          expect(entries).toHaveLength(hasRow ? 1 : 0);
          expect(await root.envs()).toContainEqual(expect.objectContaining({ name, isProduction: true }));
          expect(await root.envPolicy(name)).toEqual({ rollbackOnFailure: true, pauseOnWorseRequests: true });

          const document = { app: 'shop', namespace: 'billing' };
          await root.editDraft({ env: name, ...document }, { set: { max: 1 } });
          const released = await root.release({ env: name, documents: [document] });
          expect(released.policy?.rollBack).toBe('default');
        },
      );

      it('releases an approved request without a second approval', async ({ expect }) => {
        const { env: protectedEnv } = approvedRelease;
        const { requests } = await root.approvals.list(protectedEnv);
        expect(requests).toMatchObject([{ id: record.approval, state: 'approved' }]);
        expect(await root.release(approvedRelease)).toMatchObject({ documents: [{ release: '1' }] });
        const applied = await root.approvals.get(requests[0]);
        expect(applied).toMatchObject({ state: 'used', releases: [{ release: '1' }] });
        expect(attemptsOf(applied)).toMatchObject([{ number: 1, decisions: [{ state: 'approved' }] }]);
      });

      it('shows rejected messages in a verdict', async ({ expect }) => {
        const comparison = { route: 'message orders', past: { affected: 0 } };
        expect(await root.verdict(mainOf(laterApps.rejecting), '2')).toMatchObject({
          state: 'untested',
          work: { findings: [{ signal: 'client-errors', comparison }] },
        });
      });

      it('shows a rollout that is paused for failed calls, and can abort it', async ({ expect }) => {
        const { pausedRollout } = record.fleet;
        const comparison = { route: 'call PAYMENT_URL', others: { affected: 0 } };
        expect(await root.rollouts.get(pausedRollout)).toMatchObject({
          state: 'paused',
          reason: { code: 'failed-calls' },
          requests: { findings: [{ signal: 'failed-calls', comparison }] },
        });
        expect(await root.rollouts.abort(pausedRollout)).toMatchObject({ state: 'aborted' });
      });

      it('shows the changes of an aborted rollout whose draft was discarded', async ({ expect }) => {
        const app = laterApps.discarded;
        expect((await root.namespace(mainOf(app))).draft).toBeNull();
        const rollout = (await root.rollouts.list(env)).find(({ documents }) => documents[0].app === app);
        expect((await root.rollouts.get(rollout!)).documents).toMatchObject([
          { changes: [{ path: 'mode', before: 'good', after: 'bad' }] },
        ]);
      });

      it('shows that the first process with a restart-only value has failed', async ({ expect }) => {
        expect(await root.verdict(mainOf(laterApps.failedRestart), '2')).toMatchObject({
          laterFailure: { firstRun: {}, findings: [{ signal: 'server-errors' }] },
        });
      });

      it('continues the watch of a restart-only value with the counts of the predecessor', async ({
        expect,
      }) => {
        const app = laterApps.awaitsRestart;
        expect(JSON.parse(await openRowOf(app))).toMatchObject({
          version: 3,
          verdict: { restartWatch: { groups: [{ app, script }] } },
        });
        const failing = { ...servingRequests(() => 500)[internal], script };
        startInstance(app, { [internal]: failing });
        const comparison = { route: 'POST /pay', past: { affected: 0 } };
        await expect
          .poll(() => root.verdict(mainOf(app), '2'), patience)
          .toMatchObject({ laterFailure: { firstRun: {}, findings: [{ comparison }] } });
      });

      it('blocks a draft that conflicts as a whole, until a user keeps it', async ({ expect }) => {
        const { app, namespace } = unmergeableDraft;
        const release = (): Promise<unknown> => root.release({ env, documents: [{ app, namespace }] });
        expect((await root.namespace(unmergeableDraft)).draft?.conflicts).toMatchObject([{ path: '' }]);
        await expect(release()).rejects.toMatchObject({ code: 'conflict' });

        await root.editDraft(unmergeableDraft, { keepDraft: [''] });
        await release();
        expect((await root.namespace(unmergeableDraft)).current?.content).toBe('max=2\ndrafted=yes\n');
      });
    }
  },
);
