import { chmodSync } from 'node:fs';
import { delimiter, dirname, join } from 'node:path';
import { describe, expect, it, type TestContext, vi } from 'vitest';
import { useFixture } from '../../behavior/behavior-fixture.js';
import { adapted } from '../../docs/markdown.js';
import { useSamples } from '../../docs/samples.js';
import { conclaveProgram, freePorts, hasProgram } from '../../members/member-process.js';
import { shopScope, shopUrl } from '../sdk/shop-url.js';
import { LockProcess } from './lock-process.js';

const samples = await useSamples('run');
const fixture = useFixture();

/** Runs a script in a new folder with these executables. */
function terminal(
  test: TestContext,
  script: string,
  variables: Readonly<Record<string, string | undefined>>,
  executables: Readonly<Record<string, string>> = {},
): LockProcess {
  const folder = fixture.folder(executables);
  for (const name of Object.keys(executables)) chmodSync(join(folder, name), 0o755);
  const PATH = `${dirname(conclaveProgram)}${delimiter}${process.env['PATH']}`;
  const environment = { PATH, XDG_CACHE_HOME: folder, ...variables };
  return new LockProcess(test, [], [], { environment, wrap: () => ['sh', '-c', `cd ${folder}\n${script}`] });
}

const withUrl = () => ({ CONCLAVE_URL: shopUrl(fixture.member.address) });
const namespace = (name: string) => ({ env: 'dev', app: 'shop', namespace: name });

describe.skipIf(!hasProgram('python3'))('conclave run (install python3)', () => {
  it('restarts a server for a release, and returns to it after a bad one', async (test) => {
    const [first, second] = await freePorts(2);
    const serves = (port: number) =>
      vi.waitFor(async () =>
        expect((await fetch(`http://127.0.0.1:${port}`, { method: 'HEAD' })).ok).toBe(true),
      );
    const start = adapted(samples.take('http.server').code, {
      24131: `${first}`,
      'conclave run': 'exec conclave run',
    });
    const server = terminal(test, start, fixture.environment);
    await serves(first);
    await expect.poll(() => fixture.api.progress(namespace('files'))).toMatchObject({ applied: 1 });

    const { code, output } = samples.take('port=eighty');
    expect((await fixture.script(adapted(code, { 24132: `${second}` }))).code).toBe(4);
    for (const line of output!.split('\n').filter((shown) => shown.startsWith('conclave run:')))
      await server.prints(line);
    await serves(second);
    server.child.kill('SIGTERM');
    await server.status;
  });

  it('checks and writes two files', async (test) => {
    await fixture.publish(namespace('main'), 'host=db');
    const { status, stdout } = await terminal(
      test,
      samples.take('--file app.json').code,
      fixture.environment,
    ).result();
    expect([status, stdout]).toEqual([0, expect.stringMatching(/"host": "db"[^]*\nhost: "?db"?\n$/)]);
  });
});

describe('conclave lock', () => {
  it('runs a report on one machine, and exits with 75 on another', async (test) => {
    const { code, output } = samples.take('nightly-report -- ./report.sh');
    const report = { 'report.sh': '#!/bin/sh\necho "token $CONCLAVE_FENCING_TOKEN"; cat' };
    const first = terminal(test, code, withUrl(), report);
    await first.prints(/token \d+\n/);
    const [{ token }] = await fixture.client(shopScope).locks.mutex('nightly-report').queue();
    expect(first.stdout).toBe(`token ${token}\n`);

    const second = await terminal(test, code, withUrl(), report).result();
    const withoutHolder = (text: string) => text.replace(/held by .*\(token \d+\)/, '');
    expect(second.status).toBe(75);
    expect(withoutHolder(second.stderr)).toContain(withoutHolder(output!));
    first.child.stdin.end();
    expect(await first.status).toBe(0);
  });

  it('takes the lock only if migrations are pending', async (test) => {
    const { code } = samples.take('manage.py');
    const manage = {
      'manage.py':
        '#!/bin/sh\n[ "$2" = --check ] && exit $PENDING\necho "migrated under $CONCLAVE_LOCK_NAME"',
    };
    const pending = terminal(test, code, { ...withUrl(), PENDING: '1' }, manage);
    expect(await pending.result()).toMatchObject({ status: 0, stdout: 'migrated under migrations\n' });

    const [stopped] = await freePorts(1);
    const outage = terminal(
      test,
      code,
      { CONCLAVE_URL: shopUrl(`127.0.0.1:${stopped}`), PENDING: '0' },
      manage,
    );
    expect(await outage.result()).toEqual({ status: 0, stdout: '', stderr: '' });
  });

  it('gives a command both a lock and its configuration', async (test) => {
    await fixture.publish(namespace('report'), 'title=Sales');
    const report = { 'report.sh': '#!/bin/sh\necho "$APP_TITLE under $CONCLAVE_LOCK_NAME"' };
    const run = terminal(test, samples.take('--pass-credentials').code, withUrl(), report);
    expect(await run.result()).toMatchObject({ status: 0, stdout: 'Sales under nightly-report\n' });
  });
});
