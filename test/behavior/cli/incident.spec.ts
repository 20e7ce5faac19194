import { type Instance, type RestoreOutcome, type Timeline } from '@conclave/center-api';
import { configClass, type ConfigRef } from '@conclave/client';
import { instanceKey } from '@conclave/config-model';
import { beforeAll, expect, it, vi } from 'vitest';
import { MainConfig, releaseExampleConfig } from '../../production/example-config.js';
import { type Deployment } from '../../production/production-fixture.js';
import { type Team } from '../../production/team.js';
import { until } from '../../production/until.js';
import { password, rootAuth } from '../behavior-fixture.js';
import { SecuredFixture } from '../secured-fixture.js';

// The tests are the steps of one incident, so each needs those before it.

interface Settings {
  readonly level: string;
  readonly retries: unknown;
  readonly password: string;
}

const Settings = configClass<Settings>({
  name: 'Settings',
  namespace: 'main',
  properties: {
    level: { path: 'log.level' },
    retries: { path: 'retry.max', env: 'RETRY_MAX' },
    password: { path: 'db.password' },
  },
  validate: ({ level, retries, password }) => ({
    value: { level: String(level), retries, password: String(password) },
  }),
});

const env = 'prod';
const main = { env, app: 'pay', namespace: 'main' };
const reason = 'log disk full\u001b[2J\u009b2J';

const fixture = new SecuredFixture().use();
let shop: Team;
let pay: Team;
let deployment: Deployment;
let settings: ConfigRef<Settings>;
/** The time of the harmful release, as the timeline prints it. */
let time: string;

/** Runs `conclave config`, checks the exit code, and returns stdout and then stderr. */
async function config(line: string, { user = 'pay-releaser', code = 0, zone = '' } = {}): Promise<string> {
  const command = `config ${line} --user ${user}:${password}`;
  // Only a process can have a time zone of its own.
  const result = zone
    ? await fixture.script(`TZ=${zone} CONCLAVE_ENV=${env} conclave ${command}`)
    : await fixture.cli(command, { environment: { CONCLAVE_ENV: env } });
  const text = result.stdout.toString() + (line.endsWith('json') ? '' : result.stderr);
  expect(result.code, result.stderr).toBe(code);
  expect(text).not.toMatch(/(?!\n)\p{Cc}|db-password/u);
  return text;
}

async function json<T>(line: string): Promise<T> {
  return JSON.parse(await config(`${line} --output json`)) as T;
}

async function releaseBase(level: string): Promise<void> {
  await shop.editor.editDraft({ env, app: 'shop', namespace: 'base' }, { set: { 'log.level': level } });
  await shop.release(env, 'base');
}

async function stateOf(name: string): Promise<string | undefined> {
  const instances = await pay.viewer.instances(env, 'pay', { missing: true });
  return instances.find(({ instance }) => instance === name)?.state;
}

beforeAll(async () => {
  shop = await fixture.addTeam('shop');
  pay = await fixture.addTeam('pay');
  await releaseExampleConfig(shop, pay);
  deployment = await fixture.deploy(env, 'pay');
  for (const instanceId of ['pay-prod-1', 'pay-prod-2'])
    await fixture.instanceOf(deployment, { instanceId }).config.ref(MainConfig);
  await vi.waitFor(async () => expect(await pay.viewer.progress(main)).toMatchObject({ applied: 2 }));
  const client = fixture.instanceOf(deployment, { instanceId: 'pod', environment: { RETRY_MAX: '7' } });
  settings = await client.config.ref(Settings);
  client.config.addHealthCheck(() => ({ healthy: settings.value.level !== 'trace', reason }));
  await until('the first report', async () => (await stateOf('pod')) === 'up-to-date');
  await releaseBase('trace');
  await until('the inherited value', () => settings.value.level === 'trace');
  await until('the health event', async () => {
    const { rows } = await pay.viewer.incidents.timeline(main);
    return rows.some((row) => row.kind === 'fleet' && row.event.kind === 'unhealthy');
  });
});

it("shows that another team's release came before the failures", async () => {
  const text = await config('timeline pay --since 30m', { zone: 'Asia/Kolkata' });
  time = /^(\S+) +inherited +shop\/base release 2/m.exec(text)?.[1] ?? '';
  expect(time).toMatch(/\.\d{3}\+05:30$/);
  expect(text).toMatch(/unhealthy +1 instance \(pod\): log disk full[^]*log\.level +"info" → "trace"/);
  expect(text).toContain('requested by pay-releaser, approved by pay-approver');
  expect(text).toContain('conclave config restore pay --env prod --dry-run --before TIME');
  expect(text).toContain('shop/base release 2 (current) by shop-releaser');
});

it('lists what needs attention in every environment, and what changed in one', async () => {
  const text = await config('status');
  expect(text).toMatch(/^prod: 1 issue\n +error +pay +1 instance unhealthy \(pod\).*: log disk full\\u001b/m);
  expect(text).toContain("conclave config timeline --env prod --since '1h ago'");
  expect(await config('timeline --since 1h')).toMatch(
    /unhealthy +1 instance of pay [^]*inherited +shop\/base release 2/,
  );
});

it('includes a row in the state at its printed time', async () => {
  expect(await json(`get pay/main log.level --at ${time}`)).toBe('trace');
  expect(await config('get pay/main --release 1 --effective')).toContain('level: info');
  expect(await config(`restore pay --to ${time}`, { zone: 'Asia/Kolkata' })).toContain('nothing to restore');
  const { rows } = await json<Timeline>(`timeline pay --until ${time} --limit 1`);
  expect(rows.map(({ at }) => at < Date.parse(time))).toEqual([true]);
});

it('explains what an instance runs, and which instances differ', async () => {
  const text = await config('explain pay pod');
  expect(text).toContain('unhealthy (log disk full');
  expect(text).toMatch(/log\.level +"trace" +base shop\/base release 2/);
  expect(text).toMatch(/retry\.max +\(not reported\) +variable RETRY_MAX +overridden; expected 3/);
  expect(text).toMatch(/db\.password +\(secret\)/);
  expect(await config('explain pay --path retry.max')).toMatch(
    /differs.*RETRY_MAX +pod\ncurrent +3 .*pay-prod-1/,
  );
});

it('restores with one command once root allows emergencies', async () => {
  const restore = `restore pay --before ${time} --emergency outage --wait 100%`;
  await config(restore, { code: 5 });
  await config('approval enable prod --allow-emergency', { user: 'root' });
  const preview = await json<RestoreOutcome>(`restore pay --before ${time} --dry-run`);
  expect(preview).toMatchObject({ emergencyPath: { isAvailable: true } });
  const text = await config(restore);
  expect(text).toMatch(
    /"trace" → "info"\noverride +pay\/main log\.level.*\nrestored +pay\/main .* release 2/,
  );
  expect(text).toContain('applied 3 of 3');
  expect(settings.value.level).toBe('info');
  expect(await config('history pay/main')).toContain(`restore to ${new Date(preview.at).toISOString()}`);
});

it('lists the emergency restore until a second user reviews it', async () => {
  const id = /^unreviewed +(\S+).*\n.*pay-releaser.*outage/m.exec(await config('approval list'))?.[1];
  await config(`approval review ${id}`, { code: 1 });
  expect(await config(`approval review ${id} -m agreed`, { user: 'pay-approver' })).toMatch(
    /by pay-approver.*agreed/,
  );
  await config('approval enable prod --no-allow-emergency', { user: 'root' });
  const { emergencies, allowsEmergency } = await pay.viewer.approvals.list(env);
  expect([emergencies, allowsEmergency]).toEqual([undefined, undefined]);
});

it('removes the override after the base is corrected', async () => {
  expect(await config('override remove pay/main log.level')).toContain('the release can change log.level');
  expect(await config('discard pay/main --dry-run')).toContain('would discard');
  expect(await config('discard pay/main')).toMatch(/^discarded.*\n +- log\.level/);
  expect((await pay.viewer.namespace(main)).draft).toBeNull();
  await releaseBase('info');
  expect(await config('override list pay')).toMatch(/log\.level +"info" +"info" .*changes nothing/);
  await config('override remove pay/main retry.max', { code: 2 });
  await config('override remove pay/main');
  await pay.release(env, 'main');
  expect(await pay.viewer.incidents.overrides(main)).toEqual([]);
});

it('restores a secret only if it is selected and approved', async () => {
  await pay.editor.secrets.set(main, [{ path: 'db.password', value: 'wrong-db-password' }]);
  await pay.release(env, 'main');
  await expect.poll(() => settings.value.password).toBe('wrong-db-password');
  expect(await config(`restore pay --before ${time} --dry-run`)).toMatch(
    /not restored.*--secret main:db\.password/,
  );
  const restore = `restore pay --before ${time} --secret main:db.password`;
  await fixture.root.approvals.setProtected(env, true, { allowsEmergency: true });
  expect(await config(`${restore} --emergency outage`, { code: 5 })).toContain('older secret');
  const id = /approval show (\S+)/.exec(await config(restore, { code: 5 }))?.[1];
  expect(await config(`approval approve ${id}`, { user: 'pay-approver' })).toMatch(
    /restore of pay\/main[^]*restore to .*\nrestores the secret main:db\.password/,
  );
  await config(`approval apply ${id}`);
  await expect.poll(() => settings.value.password).toBe('pay-prod-db-password');
});

it('lists a missing instance and rejected logins, in JSON only on request', async () => {
  // Like a crash, the end of the lease deletes a report that has announced no stop.
  const store = fixture.client({ auth: rootAuth });
  const report = await store.kv.get(instanceKey({ ...main, instance: 'pay-prod-1' }));
  const { id: lease } = await store.leases.grant({ ttl: '60s' });
  const crashed = JSON.stringify({ ...(JSON.parse(report!.text) as object), startedAt: 1 });
  await store.kv.put(instanceKey({ ...main, instance: 'crashed' }), crashed, { lease });
  await expect.poll(() => stateOf('crashed')).toBeDefined();
  await store.leases.revoke(lease);
  const stale = fixture.instanceOf({ ...deployment, token: `${deployment.token}x` });
  await expect(stale.kv.get('key')).rejects.toThrow();
  await expect.poll(() => stateOf('crashed')).toBe('missing');
  await expect.poll(async () => (await pay.viewer.incidents.rejectedLogins(env)).logins).toHaveLength(1);

  const text = await config('instances pay');
  expect(text).toMatch(/^crashed .*missing since \d/m);
  expect(text).toMatch(/^pod .*local override of retry\.max/m);
  expect(text).toMatch(/rejected logins? with token \S+ of pay from 127\.0\.0\.1/);
  expect(await config('instances pay --rejected-logins')).toMatch(/ADDRESSES\n.*127\.0\.0\.1/);
  expect(await json<Instance[]>('instances pay')).toHaveLength(3);
  expect(await json<Instance[]>('instances pay --missing')).toHaveLength(4);
});

it('rejects an unknown instance name as a usage error', async () => {
  expect(await config('explain pay nobody', { code: 2 })).toContain('nobody');
});

it('redoes several namespaces as a whole, with the approved restore that a second rollback names', async () => {
  const team = await fixture.addTeam('mail');
  const names = ['first', 'second'].map((namespace) => ({ env, app: 'mail', namespace }));
  for (const { namespace } of names) await team.admin.createNamespace('mail', { name: namespace });
  for (const version of [1, 2]) {
    for (const name of names) await team.editor.editDraft(name, { set: { version } });
    await team.release(env, 'first', 'second');
  }
  await team.releaser.rollback(names[1]);
  const second = await config('rollback mail/second', { user: 'mail-releaser', code: 3 });
  await config(/`conclave config (.*)`/.exec(second)![1], { user: 'mail-releaser', code: 5 });
  const { requests } = await team.approver.approvals.list(env);
  const request = requests.find(({ kind, restore }) => kind === 'restore' && restore?.app === 'mail')!;
  await team.approver.approvals.approve(request);
  await config(`approval apply ${request.id}`, { user: 'mail-releaser' });
  for (const name of names) expect(await team.viewer.releases(name)).toHaveLength(4);
});

it('lists an instance that lost its token as missing, but not one that stopped', async () => {
  const deployment = await fixture.deploy('prod', 'shop');
  const root = fixture.client({ auth: rootAuth });
  const rowOf = (instance: string) => root.kv.get(instanceKey({ env: 'prod', app: 'shop', instance }));
  for (const instanceId of ['stopped', 'locked-out']) {
    const client = fixture.instanceOf(deployment, { instanceId });
    await client.config.ref(MainConfig);
    await until('its report', async () => (await rowOf(instanceId)) !== null);
    if (instanceId === 'stopped') await client.close();
  }
  await fixture.root.deleteAppToken(deployment.token.split(':')[0]);
  // Saves the wait for its lease.
  await root.kv.delete(instanceKey({ env: 'prod', app: 'shop', instance: 'locked-out' }));
  const missing = async () =>
    (await shop.viewer.instances('prod', 'shop', { missing: true })).filter(
      ({ state }) => state === 'missing',
    );
  await until('a missing instance', async () => (await missing()).length > 0);
  expect(await missing()).toMatchObject([{ instance: 'locked-out' }]);
});
