import { expect, it, onTestFinished } from 'vitest';
import { Retries } from '../retries.js';
import { addBilling } from './billing.js';
import { type ProductionConsole } from './production-console.js';

/** A new driver waits for the lease of the killed one. */
const takeover = { timeout: 120_000 };

export function failoverStories(ui: ProductionConsole): void {
  it('shows what has become of a rollout and a verdict while the member of their pages was down', async () => {
    const { fixture } = ui;
    const [first, second] = fixture.cluster.members;
    const failure = Promise.withResolvers<void>();
    const [canary, verdict] = [await addBilling(fixture, 'relay'), await addBilling(fixture, 'tally')];
    for (const { team, name, release } of [canary, verdict]) {
      await release({ 'retry.max': 3 });
      const deployment = await fixture.deploy('dev', name.app);
      const { config } = fixture.instance(deployment, { onWarning: () => undefined });
      config.onChange(await config.ref(Retries), async ({ current }) => {
        if (current.max !== 7) return;
        await failure.promise;
        throw new RangeError('too many');
      });
      await expect.poll(() => team.viewer.progress(name)).toMatchObject({ applied: 1 });
    }
    const draftOf = ({ name: { app, namespace } }: typeof canary) => ({
      env: 'dev',
      documents: [{ app, namespace }],
      includeOthers: true,
    });
    await canary.edit({ 'retry.max': 5 });
    const plan = { steps: ['1', '100%'], bakeMs: 600_000 };
    const rollout = await canary.team.releaser.rollouts.start({ ...draftOf(canary), plan });
    await verdict.edit({ 'retry.max': 7 });
    await verdict.team.releaser.release({
      ...draftOf(verdict),
      policy: { rollBack: true, timeoutMs: 600_000 },
    });

    const [rolloutPage, verdictPage] = [ui.page, await ui.newPage()];
    onTestFinished(() => verdictPage.close());
    await ui.openAs('relay-viewer', `/dev/-/rollouts/${rollout.id}`, rolloutPage);
    await ui.openAs('tally-releaser', '/dev/tally/billing/released', verdictPage);
    await rolloutPage.getByText(/Step 1 of 2.*1 of 1/).waitFor();
    await verdictPage.getByText('This release is current').waitFor();

    ui.expectErrors(/net::ERR_|status of 50[23]|WebSocket/);
    await first!.stop('SIGKILL');
    try {
      for (const page of [rolloutPage, verdictPage]) await page.getByText('Disconnected').waitFor(takeover);
      expect(await verdictPage.getByRole('button', { name: 'Roll back' }).isDisabled()).toBe(true);
      failure.resolve();
      const center = fixture.center('root', second!.url);
      await expect.poll(() => center.verdict(verdict.name), takeover).toHaveProperty('rollback');
      await center.rollouts.promote(rollout);
    } finally {
      await first!.start();
    }

    await rolloutPage.getByText('Promoted to all instances early by root').waitFor(takeover);
    await rolloutPage.getByText(/Step 1 of 2 had baked for \d+ of 600 s/).waitFor();
    await expect
      .poll(() => verdictPage.locator('main').innerText(), takeover)
      .toMatch(
        /Release 2 of billing.*rolled back automatically.*Release 3 is current.*RangeError.*1 of 1 applied/s,
      );
    expect(verdictPage.url()).toMatch(/released\/2$/);
    expect(await verdictPage.getByRole('button', { name: 'Roll back' }).count()).toBe(0);
  });
}
