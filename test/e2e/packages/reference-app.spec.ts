// @slow
import { readFileSync, writeFileSync } from 'node:fs';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { useSamples } from '../../docs/samples.js';
import { freePorts } from '../../members/member-process.js';
import { hasMariaDb } from '../sdk/mariadb-server.js';
import { firstSecret, secondSecret, session } from './adoption-fixture.js';
import { configureJob, PurgeJob } from './job-story.js';
import { hasServers, patiently, ReferenceApp, sample } from './reference-app.js';
import { addResources, Logins, traffic } from './rotation-story.js';
import { deployPage, stepWith } from './tutorial-pages.js';

const samples = await useSamples('resources-redis');
const schema = { CONCLAVE_SCHEMA: 'dist/config/env.schema.js,dist/**/*.config.js' };
const serving = { secret: firstSecret, status: 200 };
const rotations = process.env['CONCLAVE_FULL'] === '1' ? 10 : 2;

let app: ReferenceApp;
let pods: readonly string[] = [];

// What the tutorial leaves out, on the application with its edits. Each step needs those before it.
describe.runIf(hasServers && hasMariaDb)(
  'the reference application (install postgresql, mariadb-server and redis-server)',
  () => {
    beforeAll(async () => void (app = await ReferenceApp.install()), 1_200_000);
    afterAll(() => app?.remove());

    it('is adopted', async () => {
      await app.adopt();
      await app.migrate();
    });

    it('follows a live boolean under PM2, except where it is overridden, and restarts during an outage', async () => {
      const [port] = await freePorts(1);
      const url = `http://127.0.0.1:${port}`;
      await app.release({ PORT: String(port) });
      app.edit('ecosystem.config.js', ['instances: 2,', `instances: 2, ${await pm2Settings()}`]);
      const pm2 = app.pm2();
      // Another application has started the daemon.
      await pm2('ping', { CONCLAVE_URL: app.url.replace('app=shop', 'app=other') }).exits(0);
      await pm2('start ecosystem.config.js', schema).exits(0);
      const overriding = app.preloaded('dist/main.js', { ...schema, PORT: '0', MAINTENANCE: 'false' });
      const overridingUrl = await overriding.url();
      await expect.poll(() => session(url), patiently).toEqual(serving);
      await app.reports('up-to-date', 'up-to-date', 'up-to-date');

      await app.conclave('config set shop/env MAINTENANCE=true').exits(0);
      await app.conclave('config release shop/env --wait 100%').exits(0);
      expect([(await session(url)).status, (await session(overridingUrl)).status]).toEqual([503, 200]);
      await app.release({ MAINTENANCE: 'false' });
      await expect.poll(() => session(url)).toEqual(serving);

      await app.set({ DB_PORT: '70000' });
      // On a busy machine, the first check can end before the instances have loaded their registerAs files.
      const preflight = async () => {
        const check = app.conclave('config check shop/env');
        return `${await check.ended} ${check.output}`;
      };
      await expect.poll(preflight, patiently).toMatch(/^5 .*DB_PORT must not be greater than 65535/s);
      await app.release({ DB_PORT: app.variables['DB_PORT'], JWT_SECRET: secondSecret });
      await app.reports('restart-needed', 'restart-needed', 'restart-needed');
      expect(await session(url)).toEqual(serving);

      const resume = app.conclaveServer.pauseStore();
      await pm2('restart shop --update-env', { CONCLAVE_START_TIMEOUT: '200ms' }).exits(0);
      await expect.poll(() => session(url), patiently).toEqual({ secret: secondSecret, status: 200 });
      resume();
    }, 400_000);

    it('fails the deploy check of a build that needs a new key, until the key is released', async () => {
      const { code } = await stepWith(deployPage, 'npx conclave-check');
      writeFileSync(app.path('.conclave-url'), app.url);
      const check = () => app.shell(code.split('\n').at(-1)!);
      const queue = readFileSync(app.path('dist/config/cache.config.js'), 'utf8').replaceAll(
        'REDIS_URL',
        'QUEUE_URL',
      );
      writeFileSync(app.path('dist/config/queue.config.js'), queue);
      app.edit('.env.example', ['PORT=', 'QUEUE_URL=\nPORT=']);
      expect((await check().exits(1)).stdout).toContain('QUEUE_URL must match');
      await app.release({ QUEUE_URL: app.variables['REDIS_URL'] });
      await check().exits(0);
    });

    it('accounts for each time of its job through a deployment, a kill and an outage', async () => {
      const periodMs = 10_000;
      await configureJob(app);
      await app.release({ PURGE_CRON: '*/10 * * * * *' });
      const job = new PurgeJob(app);
      await Promise.all([job.start(), job.start()]);
      const first = await job.has(({ state }) => state === 'succeeded');
      for (const old of job.names) await job.start().then(() => job.stop(old, 'SIGTERM'));

      const unlock = await app.lockTable('note');
      const lockedAt = Date.now();
      const killed = await job.has(({ state, at }) => state === 'running' && at > lockedAt);
      await job.stop(killed.instance!, 'SIGKILL');
      await unlock();
      await job.stopAll();
      const stoppedAt = Date.now();
      await job.has(({ state, id }) => state === 'lost' && id === killed.id);

      const restarted = await job.start();
      const missed = await job.has(
        ({ state, trigger, at }) => at > stoppedAt && (state === 'missed' || trigger === 'catch-up'),
      );
      await expect.poll(() => restarted.output).toContain("schedule 'purge' missed");
      const runs = (await job.runs()).filter(({ at }) => at >= first.at && at <= missed.at);
      const times = runs.flatMap(({ at, count = 1 }) =>
        Array.from({ length: count }, (_, index) => at + index * periodMs),
      );
      expect(times.sort()).toEqual(times.map((_, index) => first.at + index * periodMs));
      expect(runs.filter(({ state, at }) => at < lockedAt - periodMs && state !== 'succeeded')).toEqual([]);

      await app.set({ PURGE_ENABLED: 'false' });
      await app.conclave('config release shop/env --wait 100%').exits(0);
      expect((await app.conclave('jobs run purge --env dev --app shop').exits(0)).output).toContain(
        'succeeded',
      );
      await job.stopAll();
    }, 400_000);

    it('keeps two of three instances serving when a restart has a wrong database, and recovers by itself', async () => {
      // With a wrong database, an instance then exits after 6 s instead of 27 s, still long after it has settled.
      app.edit('dist/app.module.js', ['autoLoadEntities: true', 'autoLoadEntities: true, retryAttempts: 3']);
      const ports = await freePorts(3);
      pods = ports.map((port) => `pod-${port}`);
      const run =
        'node_modules/.bin/conclave run --restart --pass-credentials --settle 1s --start-timeout=60s --instance-id "pod-$LOCAL_PORT"';
      for (const port of ports)
        app.shell(`${run} -- sh -c 'PORT=$LOCAL_PORT exec node dist/main.js'`, { LOCAL_PORT: String(port) });
      const isServing = (port: number) =>
        session(`http://127.0.0.1:${port}`).then(
          ({ status }) => status === 200,
          () => false,
        );
      const serving = async () => (await Promise.all(ports.map(isServing))).filter(Boolean).length;
      await expect.poll(serving, patiently).toBe(3);
      await app.reports('up-to-date', 'up-to-date', 'up-to-date');

      await app.set({ DB_NAME: 'mistyped' });
      const release = app.conclave('config release shop/env --wait 100% --rollback-on-failure');
      let [isReleasing, fewest] = [true, 3];
      void release.ended.then(() => (isReleasing = false));
      const hasRecovered = async () => {
        const count = await serving();
        fewest = Math.min(fewest, count);
        return count === 3 && !isReleasing;
      };
      await expect.poll(hasRecovered, { timeout: 180_000, interval: 500 }).toBe(true);
      expect((await release.exits(4)).stdout).toMatch(/failed {2}pod-\d+: .*exited with 1.*rolled back/s);
      expect(fewest).toBe(2);
    }, 400_000);

    it('rotates three logins repeatedly under load, and stops a wrong password, without a failed request', async () => {
      const logins = await Logins.start(app);
      await Promise.all([addResources(app, samples), logins.add('user0')]);
      await app.release({});
      await app.forgetInstances(pods);
      const urls = await Promise.all([1, 2, 3].map(() => app.preloaded('dist/main.js', { PORT: '0' }).url()));
      await app.reports('up-to-date', 'up-to-date', 'up-to-date');
      const stop = traffic(urls, 4);
      const connections = [12, 12, 3];
      await expect.poll(() => logins.connections(), { interval: 1_000 }).toEqual(connections);

      const release = (flags: string) => app.conclave(`config release shop/env ${flags}`);
      for (let round = 1; round <= rotations; round += 1) {
        await logins.add(`user${round}`);
        const { stdout } = await release('--wait 100% --rollback-on-failure --bake 3s').exits(0);
        expect(stdout).toMatch(
          /on 3 instances, no resource uses the value of DB_PASSWORD, DB_USER, LEDGER_URL, REDIS_URL .*revoke it$/m,
        );
        await logins.revoke(`user${round - 1}`);
      }
      await expect.poll(() => logins.connections(), { interval: 1_000 }).toEqual(connections);

      await logins.draft({
        DB_PASSWORD: 'wrong',
        REDIS_URL: app.variables['REDIS_URL'].replace('//', `//user${rotations}:wrong@`),
      });
      const { output } = await release('--check').exits(5);
      for (const reason of ['database threw error (28P01)', 'cache threw ReplyError'])
        expect(output).toContain(reason);
      await app.conclave('config discard shop/env').exits(0);
      await logins.draft({
        LEDGER_URL: `mariadb://user${rotations}:wrong@127.0.0.1:${logins.mariaDb.port}/test`,
      });
      const rollout = await release('--rollout 1,100% --bake 10s --wait').exits(5);
      expect(rollout.output).toMatch(
        /aborted at step 1 of 2 \(1\): .*ledger threw Error \(ER_ACCESS_DENIED_ERROR\)/,
      );

      const statuses = await stop();
      expect(new Set(statuses)).toEqual(new Set([201]));
      expect(Number(logins.mariaDb.execute('SELECT count(*) FROM entry'))).toBe(statuses.length);
    }, 600_000);
  },
);

async function pm2Settings() {
  const lines = (await sample('guides/variables.md', 'node_args')).split('\n');
  return lines.filter((line) => /^ +(node_args|env):/.test(line)).join('\n');
}
