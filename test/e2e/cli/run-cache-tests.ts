import { expect, it } from 'vitest';
import { restarting, type RunFixture, service } from './run-fixture.js';

/** Starts without the store. They share the member of `run.spec.ts`. */
export function cacheTests(started: () => RunFixture): void {
  it('returns to the last good configuration, also after its own restart and without the store', async (test) => {
    const fixture = started();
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

    const second = fixture.run(test, `shop/crash ${restarting}`, service);
    await namespace.reports({ rejected: 1 });
    await second.prints('start bad\nstart two\n');
    await second.prints("the newest release of 'crash' was rejected: using the configuration");
    second.child.stdin.end();
    expect(await second.status).toBe(6);

    const offline = fixture.run(test, ['shop/crash', '--prefix=APP', ...(await fixture.outage())], service);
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
      const fixture = started();
      const namespace = await fixture.namespace(`pending-${mode}`, 'mode: one');
      const flags = [`shop/pending-${mode}`, '--prefix=APP', '--settle=1s'];
      const first = fixture.run(test, flags, service);
      await namespace.reports({ applied: 1 });
      await namespace.release(`mode: ${mode}`);
      await first.prints('takes effect at the next start');
      first.child.kill('SIGTERM');
      await first.status;
      const offline = fixture.run(test, [...flags, ...(await fixture.outage())], service);
      await offline.prints(stdout);
      offline.child.kill('SIGTERM');
      expect(await offline.result()).toMatchObject({ stdout });
    },
  );
}
