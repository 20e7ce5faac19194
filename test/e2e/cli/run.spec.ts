import { mkdirSync, readdirSync, readFileSync, renameSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { spawnSync } from 'node:child_process';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { freePorts, hasProgram } from '../../members/member-process.js';
import { Relay } from '../../members/relay.js';
import { launchApplication, runApplication } from './joined-application.js';
import { isRunning, type LockProcess, printPids } from './lock-process.js';
import { interval, restarting, RunFixture, service } from './run-fixture.js';

let fixture: RunFixture;
beforeAll(async () => void (fixture = await RunFixture.start()));
afterAll(() => fixture.end());

const canUnshare =
  hasProgram('unshare') && spawnSync('unshare', ['-pf', '--mount-proc', 'true']).status === 0;

describe.concurrent('variables', () => {
  it('passes values, arguments, stdin and the status, but no credentials', async (test) => {
    await fixture.namespace('base', 'retry: { max: 3, on: [a, 1] }\nname: base');
    await fixture.namespace('top', 'name: "it\'s $HOME\\n北"\npath: /evil');
    const script =
      'env | grep -E "^(APP_[RP]|CONCLAVE_)" | sort; printf "[%s]" "$APP_NAME" "$@"; cat; exit 7';
    const command = ['sh', '-c', script, 'sh', '--user', '--', ''];
    const run = fixture.run(test, 'shop/top shop/base --prefix=APP', command);
    run.child.stdin.end('input');
    expect(await run.result()).toEqual({
      status: 7,
      stdout: expect.stringMatching(
        /^APP_PATH=\/evil\nAPP_RETRY_MAX=3\nAPP_RETRY_ON=\["a",1]\nCONCLAVE_ENDPOINTS=\S+\n\[it's \$HOME\n北]\[--user]\[--]\[]input$/,
      ),
      stderr: '',
    });
  });

  it('keeps a change pending without --restart, and rejects a name collision', async (test) => {
    const namespace = await fixture.namespace('fixed', 'mode: one');
    const run = fixture.run(test, 'shop/fixed --prefix APP --settle 50ms', service);
    await namespace.reports({ applied: 1 });
    await namespace.release('mode: two');
    await run.prints('takes effect at the next start');
    await namespace.reports({ applied: 0, pending: 1 });
    await namespace.release('mode: one\na.b: 1\na_b: 2');
    await namespace.reports({ rejected: 1 });
    await run.prints('have the same name "APP_A_B"');
    await namespace.release('mode: one # the same variables');
    await namespace.reports({ applied: 1 });
    run.child.kill('SIGTERM');
    expect(await run.result()).toMatchObject({ status: 'SIGTERM', stdout: 'start one\n' });
  });

  it.for([
    ['shop/none', {}, /run: nothing is released for shop\/none in 'dev'; check the name/],
    ['bank/private --app shop', {}, /cannot read 'bank\/private'.*permission denied/],
    ['shop/none', { CONCLAVE_TOKEN: 'shop:wrong' }, /invalid user ID or password; check --user or/],
  ] as const)('does not start for %s %j', async ([flags, environment, message], test) => {
    const run = fixture.run(test, `${flags} --prefix APP`, 'echo started', {
      environment,
    });
    expect(await run.result()).toEqual({ status: 125, stdout: '', stderr: expect.stringMatching(message) });
  });

  it('starts from the cache when access is denied, and reports the denial', async (test) => {
    await fixture.namespace('denied', 'mode: one');
    const start = (token?: string): LockProcess =>
      fixture.run(
        test,
        `shop/denied --prefix APP${token === undefined ? '' : ' --start-timeout=3s'}`,
        'echo $APP_MODE',
        {
          environment: token === undefined ? {} : { CONCLAVE_TOKEN: token },
        },
      );
    expect(await start().status).toBe(0);
    const { token } = await fixture.center.createAppToken({ app: 'shop', env: 'prod', rights: [] });
    const results = await Promise.all(['shop:wrong', '', token].map((each) => start(each).result()));
    for (const { stdout, stderr } of results) {
      expect(stdout).toBe('one\n');
      expect(stderr).toMatch(/access to 'denied' was denied.*check CONCLAVE_TOKEN/);
      expect(stderr).not.toMatch(/did not respond|createClient|auth\.username/);
    }
    expect(results[2]?.stderr).toMatch(
      /^conclave run: warning: the token is for the environment 'prod'.*--env prod/,
    );
  });

  it('names the app whose secret key is missing', async (test) => {
    const namespace = await fixture.namespace('keyless', 'mode: one');
    await fixture.center.secrets.set(namespace.name, [{ path: 'password', value: 'secret' }]);
    await namespace.release();
    const run = fixture.run(test, 'shop/keyless --prefix APP', 'true', {
      environment: { CONCLAVE_SECRET_KEY: '' },
    });
    expect((await run.result()).stderr).toMatch(/keys show shop --env dev.*no usable configuration/s);
  });

  it('suggests -- for an option of the command', async (test) => {
    const { status, stderr } = await fixture.run(test, 'shop/none --prefix APP python3 -V', []).result();
    expect([status, stderr]).toEqual([2, expect.stringContaining('put -- before the command')]);
  });
});

describe.concurrent('restarts', () => {
  it('returns to the last good configuration, also after its own restart and without the store', async (test) => {
    const namespace = await fixture.namespace('crash', 'mode: one');
    const first = fixture.run(test, `shop/crash ${restarting}`, service);
    await namespace.reports({ applied: 1 });
    await namespace.release('mode: two');
    await namespace.reports({ applied: 1 });
    await namespace.release('mode: bad');
    await namespace.reports({ rejected: 1 });
    await first.prints('start one\nstart two\nstart bad\nstart two\n');
    first.child.stdin.end();
    expect(await first.status).toBe(6);

    const outage = await fixture.outage();
    const second = fixture.run(test, `shop/crash ${restarting} ${outage.before}`, service);
    await namespace.reports({ rejected: 1 });
    await second.prints('start bad\nstart two\n');
    await second.prints("the newest release of 'crash' was rejected: using the configuration");
    second.child.stdin.end();
    expect(await second.status).toBe(6);

    const offline = fixture.run(test, ['shop/crash', '--prefix=APP', ...outage.during], service);
    offline.child.stdin.end();
    expect(await offline.result()).toMatchObject({ status: 6, stdout: 'start two\n' });

    const job = fixture.run(test, 'shop/crash --prefix APP', service);
    expect(await job.result()).toEqual({ status: 9, stdout: 'start bad\n', stderr: '' });
  });

  it.for([
    ['two', 'start two\n'],
    ['bad', 'start bad\nstart one\n'],
  ])(
    'tries the pending release %s without the store, and then the last that ran',
    async ([mode, stdout], test) => {
      const namespace = await fixture.namespace(`pending-${mode}`, 'mode: one');
      const flags = [`shop/pending-${mode}`, '--prefix=APP', '--settle=1s'];
      const outage = await fixture.outage();
      const first = fixture.run(test, [...flags, outage.before], service);
      await namespace.reports({ applied: 1 });
      await namespace.release(`mode: ${mode}`);
      await first.prints('takes effect at the next start');
      first.child.kill('SIGTERM');
      await first.status;
      const offline = fixture.run(test, [...flags, ...outage.during], service);
      await offline.prints(stdout);
      offline.child.kill('SIGTERM');
      expect(await offline.result()).toMatchObject({ stdout });
    },
  );

  it('restarts one instance at a time with a default app token', async (test) => {
    const namespace = await fixture.namespace('fleet', 'mode: one');
    const log = join(fixture.folder, 'fleet.log');
    const script = `trap 'echo down >> ${log}; sleep 0.1; exit' TERM; echo "$APP_MODE" >> ${log}; sleep 170 & wait`;
    const runs = [1, 2].map(() => fixture.run(test, `shop/fleet ${restarting}`, script));
    await namespace.reports({ applied: 2 });
    await namespace.release('mode: two');
    await namespace.reports({ applied: 2 });
    expect(readFileSync(log, 'utf8')).toBe('one\none\ndown\ntwo\ndown\ntwo\n');
    for (const run of runs) run.child.kill('SIGTERM');
  });

  it('keeps its turn until the last good configuration has settled, with an explicit --stagger', async (test) => {
    const namespace = await fixture.namespace('turn', 'mode: one');
    const log = join(fixture.folder, 'turn.log');
    const script = `trap 'echo down >> ${log}; exit' TERM; [ $APP_MODE != bad ] || exit 9; sleep 0.3; echo up >> ${log}; sleep 170 & wait`;
    const runs = [1, 2].map(() => fixture.run(test, `shop/turn ${restarting} --stagger 2m`, script));
    await namespace.reports({ applied: 2 });
    await namespace.release('mode: bad');
    await test.expect.poll(() => readFileSync(log, 'utf8').split('\n')).toHaveLength(7);
    expect(readFileSync(log, 'utf8')).toBe('up\nup\ndown\nup\ndown\nup\n');
    // One still has the turn. If it were killed, the other tests would wait for its lease.
    for (const run of runs) run.child.kill('SIGTERM');
    await Promise.all(runs.map(({ status }) => status));
  });

  it('restarts no other instance for a release with which one was never up', async (test) => {
    const namespace = await fixture.namespace('typo', 'mode: one');
    // Like an application that retries its database, it outlives --settle.
    const script = 'echo "start $APP_MODE"; [ $APP_MODE != typo ] || { sleep 3; exit 1; }; read x';
    const health = ['--health', '[ $APP_MODE != typo ]'];
    const runs = [1, 2].map(() =>
      fixture.run(test, ['shop/typo', ...restarting.split(' '), ...health], script),
    );
    await namespace.reports({ applied: 2 });
    await namespace.release('mode: typo');
    await test.expect
      .poll(() => fixture.center.progress(namespace.name), { interval })
      .toMatchObject({
        failed: 1,
        pending: 1,
        laggards: [{ error: expect.stringContaining('exited with 1 before it was up') }, {}],
      });
    await test.expect
      .poll(() => runs.map(({ stderr }) => stderr).join())
      .toContain('another instance has failed with it');
    await test.expect
      .poll(() => runs.map(({ stdout }) => stdout).sort())
      .toEqual(['start one\n', 'start one\nstart typo\nstart one\n']);
    await namespace.release('mode: two');
    for (const run of runs) await run.prints('start two');
    await namespace.reports({ applied: 2 });
    expect(await fixture.center.progress(namespace.name)).not.toHaveProperty('notExercised');
  });

  it('warns when its token cannot see the restarts of other instances', async (test) => {
    const namespace = await fixture.namespace('alone', 'mode: one');
    const environment = { CONCLAVE_TOKEN: await fixture.tokenWithoutScope() };
    const run = fixture.run(test, `shop/alone ${restarting}`, service, { environment });
    await namespace.reports({ applied: 1 });
    await namespace.release('mode: two');
    await run.prints(/cannot wait for other instances \(.*permission/);
  });

  it('reports the crash of a command that had settled, so that a wait can count it', async (test) => {
    const namespace = await fixture.namespace('late-crash', 'mode: one');
    const run = fixture.run(test, `shop/late-crash ${restarting}`, service);
    await namespace.reports({ applied: 1 });
    run.child.stdin.end();
    test.expect(await run.status).toBe(6);
    await test.expect
      .poll(() => fixture.center.progress(namespace.name), { interval })
      .toMatchObject({ applied: 0, missing: [{ crashed: true }] });
  });

  it('aborts a rollout whose canary crashes', async (test) => {
    const namespace = await fixture.namespace('canary', 'mode: one');
    const run = fixture.run(test, `shop/canary ${restarting} --health true`, service);
    await namespace.reports({ applied: 1 });
    await namespace.draft('mode: bad');
    const rollout = await fixture.center.rollouts.start({ ...namespace.selection, plan: { steps: ['1'] } });
    await test.expect
      .poll(() => fixture.center.rollouts.get(rollout), { interval })
      .toMatchObject({ state: 'aborted', reason: { detail: expect.stringContaining('exited with 9') } });
    await run.prints('start one\nstart bad\nstart one\n');
    expect(run.stderr).toContain(`restarting for shop/canary rollout ${rollout.id}`);
    expect(run.stderr).not.toContain('trial:');
    await namespace.reports({ applied: 1 });
  });

  it('does not bake a canary on a health result from before the release', async (test) => {
    const namespace = await fixture.namespace('sick', 'mode: one');
    const health = join(fixture.folder, 'health.sh');
    writeFileSync(health, '#!/bin/sh\n[ "$APP_MODE" != sick ] || { sleep 3; exit 1; }\n', { mode: 0o755 });
    // Its slow checks would keep the turn from the other tests, whose commands have the same name.
    fixture.run(test, `shop/sick ${restarting} --stagger 0 --health ${health}`, service);
    await namespace.reports({ applied: 1 });
    await namespace.draft('mode: sick');
    const plan = { steps: ['1'], bakeMs: 1_000 };
    const rollout = await fixture.center.rollouts.start({ ...namespace.selection, plan });
    // Three slow checks fail first, and a busy machine can add a hold of 30 s.
    await test.expect
      .poll(() => fixture.center.rollouts.get(rollout), { timeout: 120_000, interval })
      .toMatchObject({ endedAt: expect.any(Number) });
    expect(await fixture.center.rollouts.get(rollout)).toMatchObject({ state: 'aborted' });
  });
});

describe.concurrent('ConclaveModule under conclave run', () => {
  it('keeps a canary pending until the restarted application has started', async (test) => {
    const namespace = await fixture.namespace('slow', 'APP_MODE: one\nAPP_BANNER: first');
    const run = await runApplication(fixture, test, namespace);
    await namespace.reports({ applied: 1 });
    await namespace.draft('APP_MODE: two\nAPP_BANNER: second');
    const plan = { steps: ['1'], bakeMs: 1_000 };
    const rollout = await fixture.center.rollouts.start({ ...namespace.selection, plan });
    await run.prints('launched two');
    const reported = async () => JSON.stringify(await fixture.center.instances('dev', 'shop'));
    await test.expect
      .poll(reported, { interval })
      .toMatch(/"namespace":"slow","state":"pending","outcome":{"state":"in-progress"/);
    expect(run.stderr).not.toContain('applied shop/slow rollout');

    run.child.stdin.write('restarted\n');
    await run.prints('restarted second');
    await test.expect
      .poll(() => fixture.center.rollouts.get(rollout), { interval })
      .toMatchObject({ state: 'promoted' });
    await namespace.reports({ applied: 1 });
  });

  it('needs no further restart when a release that has failed its start is rolled back', async (test) => {
    const namespace = await fixture.namespace('fallback', 'APP_MODE: one\nAPP_BANNER: first');
    const run = await runApplication(fixture, test, namespace);
    await namespace.reports({ applied: 1 });
    await namespace.release('APP_MODE: crash\nAPP_BANNER: first');
    await run.prints(/launched crash.*launched one/s);
    run.child.stdin.write('returned\n');
    await run.prints('returned first');
    // A new data key of the app makes the SDK validate rejected releases again.
    const other = await fixture.namespace('first-secret', 'mode: one');
    await fixture.center.secrets.set(other.name, [{ path: 'password', value: 'secret' }]);
    await namespace.reports({ rejected: 1 });
    await fixture.center.rollback(namespace.name);
    await namespace.reports({ applied: 1 });
    test.expect(run.stderr.match(/restarting for/g)).toHaveLength(1);
    test.expect((await fixture.center.progress(namespace.name)).restartNeeded).toBeUndefined();
  });

  it('returns to the last good variables when a config class rejects a release', async (test) => {
    const namespace = await fixture.namespace('validated', 'APP_MODE: one\nAPP_BANNER: first');
    const run = await runApplication(fixture, test, namespace);
    await namespace.reports({ applied: 1 });
    await namespace.release('APP_MODE: invalid\nAPP_BANNER: second');
    await run.prints('launched invalid');
    run.child.stdin.write('rejected\n');
    await run.prints(/launched invalid.*launched one/s);
    run.child.stdin.write('returned\n');
    await run.prints('returned first');
    await namespace.reports({ rejected: 1 });
  });

  it('starts with the last good variables after a config class has failed a start', async (test) => {
    const namespace = await fixture.namespace('validated-start', 'APP_MODE: one\nAPP_BANNER: first');
    const launch = () => launchApplication(fixture, test, namespace);
    const first = launch();
    await namespace.reports({ applied: 1 });
    await first.prints('started first');
    first.child.stdin.end();
    await first.status;

    await namespace.release('APP_MODE: invalid\nAPP_BANNER: second');
    const failed = launch();
    test.expect(await failed.status).toBe(1);
    test.expect(failed.stdout).not.toMatch(/^started /m);
    const next = launch();
    await next.prints(/launched one.*started first/s);
    await namespace.reports({ rejected: 1 });
  });

  it('does not apply a live variable of a release that --check rejects', async (test) => {
    const namespace = await fixture.namespace('live', 'APP_MODE: one\nAPP_BANNER: first');
    const run = await runApplication(fixture, test, namespace, '--check=test "$APP_BANNER" != bad');
    await namespace.reports({ applied: 1 });
    await namespace.release('APP_MODE: one\nAPP_BANNER: bad');
    await namespace.reports({ rejected: 1 });
    run.child.stdin.write('kept\n');
    await run.prints(/^kept \w+\n/m);
    test.expect(run.stdout).toContain('kept first');

    await namespace.release('APP_MODE: one\nAPP_BANNER: second');
    await namespace.reports({ applied: 1 });
    run.child.stdin.write('changed\n');
    await run.prints('changed second');
    test.expect(run.stdout.match(/launched/g)).toHaveLength(1);
  });
});

describe.concurrent('a file', () => {
  it('is restored when the command dies of the signal for a release', async (test) => {
    const namespace = await fixture.namespace('reload', 'mode: one');
    const folder = join(fixture.folder, 'reload');
    mkdirSync(folder);
    writeFileSync(join(folder, '.conclave-99999999-0123abcd-.env'), 'left by a killed process');
    const load = '. "$CONCLAVE_CONFIG_FILE"; echo "load $MODE"; [ $MODE != bad ] || exit 9';
    const script = `trap '${load}' USR1; ${load}; sleep 170 & ${printPids}; until wait; do :; done`;
    const flags = `--file ${folder}/.env --vars MODE --signal usr1 --settle 1s`;
    const run = fixture.run(test, `shop/reload ${flags}`, script);
    const { group } = await run.pids();
    await namespace.reports({ applied: 1 });
    await namespace.release('mode: two');
    await namespace.reports({ applied: 1 });
    expect(group.filter(isRunning)).toEqual(group);
    await namespace.release('mode: bad');
    await namespace.reports({ rejected: 1 });
    await run.prints(/^load one\npids .*\nload two\nload bad\nload two\n/);
    expect(group.filter(isRunning)).toEqual([]);
    expect(readdirSync(folder)).toEqual(['.env']);
  });

  it('is written again after a temporary error', async (test) => {
    const namespace = await fixture.namespace('retry', 'one', 'text');
    const folder = join(fixture.folder, 'retry');
    const run = fixture.run(test, `shop/retry --file ${folder}/app.txt --settle 50ms`, 'read x');
    await namespace.reports({ applied: 1 });
    // Permissions would not stop root.
    renameSync(folder, `${folder}-moved`);
    await namespace.release('two');
    await run.prints(`cannot write ${folder}/app.txt (ENOENT`);
    renameSync(`${folder}-moved`, folder);
    await namespace.reports({ applied: 1 });
    expect(readFileSync(join(folder, 'app.txt'), 'utf8')).toBe('two');
  });

  it('writes every --file, and requires every --check and --health to pass', async (test) => {
    const namespace = await fixture.namespace('repeated', 'mode: one');
    const folder = join(fixture.folder, 'repeated');
    const names = ['a.json', 'b.yaml'];
    const contents = () => names.map((name) => readFileSync(join(folder, name), 'utf8'));
    const files = [`--file=${folder}/a.json`, `--file=${folder}/b.yaml`];
    const checks = [1, 2].map((number) => `--check=! grep -H bad "$CONCLAVE_CONFIG_FILE_${number}"`);
    const health = ['--health=! grep sick "$CONCLAVE_CONFIG_FILE_1"', '--health=true'];
    const flags = ['shop/repeated', ...files, ...checks, ...health, '--settle=1s', '--settle=50ms'];
    const run = fixture.run(test, flags, 'read x');
    await run.prints('--settle has several values');
    await namespace.reports({ applied: 1 });
    await namespace.release('mode: bad');
    await run.prints(`--check 1 of 2 exited with 1: ${folder}/a.json: "mode": "bad"`);
    await run.prints(`--check 2 of 2 exited with 1: ${folder}/b.yaml:`);
    test.expect(contents()).toEqual(Array(2).fill(test.expect.stringContaining('one')));
    // The checked copies are deleted just after the failure is printed.
    await test.expect.poll(() => readdirSync(folder)).toEqual(names);
    await namespace.release('mode: sick');
    await test.expect
      .poll(async () => JSON.stringify(await fixture.center.instances('dev')))
      .toContain('--health 1 of 2 exited with 1');
    test
      .expect(contents())
      .toEqual(['{\n  "mode": "sick"\n}\n', test.expect.stringMatching(/^"?mode"?: "?sick/)]);
  });

  it('never keeps a release that was superseded by a rejected one before it had settled', async (test) => {
    const namespace = await fixture.namespace('overtaken', 'one', 'text');
    const file = join(fixture.folder, 'overtaken.txt');
    const check = '! grep bad "$CONCLAVE_CONFIG_FILE"';
    fixture.run(test, ['shop/overtaken', `--file=${file}`, '--settle=1s', '--check', check], 'read x');
    await namespace.reports({ applied: 1 });
    await namespace.release('two');
    await test.expect.poll(() => readFileSync(file, 'utf8')).toBe('two');
    await namespace.release('bad');
    await namespace.reports({ rejected: 1 });
    // On a slow machine, the second release settles in time.
    const rows = (await fixture.center.instances('dev')).flatMap(({ namespaces }) => namespaces);
    const kept = rows.find((row) => row.namespace === 'overtaken')?.keptRelease;
    await test.expect.poll(() => readFileSync(file, 'utf8')).toBe(kept === '1' ? 'one' : 'two');
  });

  it('keeps secrets out of the preflight result, however the check encodes them', async (test) => {
    const namespace = await fixture.namespace('hidden', 'mode: one');
    const folder = join(fixture.folder, 'hidden');
    const check = `f=$CONCLAVE_CONFIG_FILE; grep -q zq "$f" || exit 0; stat -c %a "$f"; cat "$f"; rev "$f"; env; exit 3`;
    const flags = ['shop/hidden', `--file=${folder}/app.json`, '--settle=50ms', '--check', check];
    const run = fixture.run(test, flags, 'read x');
    await namespace.reports({ applied: 1 });
    await fixture.center.secrets.set(namespace.name, [{ path: 'password', value: 'zq-77-xv' }]);
    await test.expect
      .poll(() => namespace.preflight(), { interval })
      .toContain("--check exited with 3; see the instance's log");
    expect(await namespace.preflight()).not.toMatch(/zq-77|77-qz/);
    await run.prints('printed: 600 { "mode": "one", "password": "[secret]" }');
    expect(run.stderr).not.toMatch(/zq-77|CONCLAVE_TOKEN|CONCLAVE_SECRET_KEY/);
    await test.expect.poll(() => readdirSync(folder)).toEqual(['app.json']);
  });
});

it.skipIf(!canUnshare)('passes SIGTERM and the status as PID 1, and runs without a cache', async (test) => {
  await fixture.namespace('init', 'mode: one');
  const run = fixture.run(
    test,
    'shop/init --vars MODE --settle 50ms --cache-dir /dev/null/cache',
    `${printPids}; read x`,
    {
      wrap: (line) => ['unshare', '-pf', '--mount-proc', '--kill-child', ...line],
    },
  );
  await run.prints('pass --cache-dir with a folder that this user can write to');
  const { pid } = run.child;
  process.kill(Number(readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8')), 'SIGTERM');
  expect(await run.status).toBe(143);
});

it('exits without waiting for a store that does not respond', async (test) => {
  const namespace = await fixture.namespace('frozen', 'mode: one');
  const relay = await Relay.to(Number(new URL(fixture.member.url).port));
  test.onTestFinished(() => relay.close());
  const environment = { CONCLAVE_ENDPOINTS: relay.address };
  const run = fixture.run(test, 'shop/frozen --prefix APP --settle 50ms', 'read x', { environment });
  await namespace.reports({ applied: 1 });
  relay.fallSilent();
  const start = performance.now();
  run.child.kill('SIGTERM');
  expect(await run.status).toBe('SIGTERM');
  // By default, the SDK waits 5 s.
  expect(performance.now() - start).toBeLessThan(4_500);
});

// This test stops the store, so it comes last.
it.skipIf(!hasProgram('nginx') || !hasProgram('python3'))(
  'runs nginx and a Python script, also while the store is down',
  async (test) => {
    const [port] = await freePorts(1);
    const folder = join(fixture.folder, 'nginx');
    const temporary = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map(
      (name) => `${name}_temp_path ${name};`,
    );
    const configuration = (directive: string): string =>
      `daemon off; pid nginx.pid; error_log stderr; events {}\nhttp { access_log off; ${temporary.join(' ')}\n` +
      `server { listen 127.0.0.1:${port}; ${directive}; } }\n`;
    const page = async (): Promise<string> =>
      (await fetch(`http://127.0.0.1:${port}/`, { headers: { connection: 'close' } })).text();
    const file = join(folder, 'nginx.conf');
    const check = `nginx -t -e stderr -p ${folder} -c "$CONCLAVE_CONFIG_FILE"`;
    const flags = ['shop/nginx', '--file', file, '--signal', 'HUP', '--settle', '300ms', '--check', check];
    const nginx = ['nginx', '-e', 'stderr', '-p', folder, '-c', file];
    const python = ['python3', '-c', 'import os; print(os.environ["DB_PASSWORD"])'];

    const namespace = await fixture.namespace('nginx', configuration('return 200 "one $uri"'), 'text');
    const online = fixture.run(test, flags, nginx);
    await namespace.reports({ applied: 1 });
    await expect.poll(page).toBe('one /');
    await namespace.release(configuration('return 200 two'));
    await expect.poll(page).toBe('two');
    await namespace.reports({ applied: 1 });
    await namespace.draft(configuration('retrun 200 three'));
    await expect
      .poll(() => namespace.preflight(), { interval })
      .toContain(`unknown directive \\"retrun\\" in ${file}:3`);
    await namespace.release();
    await namespace.reports({ rejected: 1 });
    expect(await page()).toBe('two');
    expect([readFileSync(file, 'utf8'), statSync(file).mode & 0o777]).toEqual([
      configuration('return 200 two'),
      0o600,
    ]);
    online.child.kill('SIGQUIT');
    expect(await online.status).toBe(0);

    const job = await fixture.namespace('job', 'db: { host: db }');
    await fixture.center.secrets.set(job.name, [{ path: 'db.password', value: 'pä$$ "word"' }]);
    await job.release();
    const printed = { status: 0, stdout: 'pä$$ "word"\n' };
    expect(await fixture.run(test, 'shop/job --vars DB_PASSWORD', python).result()).toEqual({
      ...printed,
      stderr: '',
    });

    await fixture.member.stop();
    const offline = fixture.run(test, [...flags, '--start-timeout=50ms'], nginx);
    expect(
      await fixture.run(test, 'shop/job --vars DB_PASSWORD --start-timeout=50ms', python).result(),
    ).toEqual({
      ...printed,
      stderr: expect.stringContaining('the store did not respond'),
    });
    await expect.poll(page).toBe('two');
    offline.child.kill('SIGTERM');
    expect(await offline.status).toBe(0);
  },
);
