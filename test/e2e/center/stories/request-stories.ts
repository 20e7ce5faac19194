import { expect, it } from 'vitest';
import { Retries } from '../retries.js';
import { servingRequests } from '../served-requests.js';
import { addBilling } from './billing.js';
import { type ProductionConsole } from './production-console.js';

/** By the value of `retry.max`. */
const statuses: Readonly<Record<number, number>> = { 7: 401, 9: 500 };

export function requestStories(ui: ProductionConsole): void {
  it('pauses for denied requests, continues when a user accepts them, and shows the work that fails a release', async () => {
    const { fixture } = ui;
    const { team, name, edit, release } = await addBilling(fixture, 'till');
    await release({ 'retry.max': 3 });
    const deployment = await fixture.deploy('dev', 'till');
    for (const instanceId of ['pod-1', 'pod-2']) {
      const served = servingRequests((): number => statuses[ref.value.max] ?? 200);
      const ref = await fixture
        .instance(deployment, { config: { instanceId, ...served } })
        .config.ref(Retries);
    }
    const { root } = fixture;
    await root.changeEnvPolicy('dev', { pauseOnWorseRequests: false });
    await ui.openAs('root', '/-/environments');
    await ui.role('region', 'dev').getByLabel('Pause rollouts on worse requests').click();
    await expect.poll(() => root.envPolicy('dev')).toMatchObject({ pauseOnWorseRequests: true });

    await edit({ 'retry.max': 7 });
    const plan = { steps: ['1'], bakeMs: 3_000 };
    const documents = [{ app: name.app, namespace: name.namespace }];
    const { id } = await team.releaser.rollouts.start({ env: 'dev', documents, plan });
    await ui.open(`/dev/-/rollouts/${id}`);
    await ui.text('pod-1 rejects more requests with the change').waitFor({ timeout: 60_000 });
    expect(await ui.region('Evidence').innerText()).toMatch(
      /POST \/pay: (\d+) of \1 got a 4xx response on the canary, 0 of \d+ elsewhere.*Canaries 100%\s+Others 0%/s,
    );
    await ui.expectAccessible();
    await ui.button('Resume').click();
    await ui.text('Accepted by resuming.').waitFor();
    await expect
      .poll(() => team.viewer.rollouts.get({ env: 'dev', id }))
      .toMatchObject({ state: 'promoted' });
    await ui.role('link', 'Release 2 of billing').waitFor();
    await ui.region('Changes').getByText('+ 7').waitFor();

    await edit({ 'retry.max': 9 });
    await team.releaser.release({ env: 'dev', documents, policy: { rollBack: true } });
    await ui.open('/dev/till/billing/released/3');
    await ui.text('The failures ended after the rollback.').waitFor({ timeout: 90_000 });
    expect(await ui.region('Result').innerText()).toMatch(
      /rolled back automatically: ([\d,]+) requests, \1 failed \(0 of [\d,]+ before\)/,
    );
    expect(await ui.region('Evidence').innerText()).toMatch(
      /POST \/pay: .* failed with the release.*Rollback.*Before/s,
    );
    await ui.expectAccessible();
  });
}
