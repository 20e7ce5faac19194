import { configClass, type Resource } from '@conclave/client';
import { expect, it } from 'vitest';
import { addBilling } from './billing.js';
import { type ProductionConsole } from './production-console.js';

const Login = configClass<{ password: string }>({
  name: 'Login',
  namespace: 'billing',
  properties: { password: { path: 'password' } },
  validate: ({ password }) => ({ value: { password: password as string } }),
});

export function resourceStories(ui: ProductionConsole): void {
  it('tries a password on request, says when the old one can be revoked, and rolls a failed resource back', async () => {
    const { fixture } = ui;
    const { team, name } = await addBilling(fixture, 'vault');
    const set = (password: string) =>
      team.editor.editDraft(name, { set: { password }, encrypt: ['password'] });
    await set('the first password');
    await team.release('dev', 'billing');
    const deployment = await fixture.deploy('dev', 'vault');
    const pools: Resource<string>[] = [];
    for (const instanceId of ['pod-1', 'pod-2']) {
      const { config } = fixture.instance(deployment, { config: { instanceId }, onWarning: () => undefined });
      const pool = await config.resource(await config.ref(Login), {
        name: 'database',
        preflight: true,
        drain: '10m',
        dispose: () => undefined,
        create: ({ password }) => password,
        verify: (password) => password !== 'a wrong password',
      });
      pools.push(pool);
    }
    await expect.poll(() => team.viewer.instances('dev', 'vault')).toHaveLength(2);

    await set('a wrong password');
    await ui.openAs('vault-releaser', '/dev/vault/billing');
    await ui.role('link', 'Release 1 change').click();
    await ui.text('database has not tried these values').waitFor();
    await ui.button('Try connections').click();
    await ui.text('database threw VerificationError').waitFor();
    await ui.expectAccessible();

    const transaction = pools[1].hold();
    await set('the second password');
    await team.release('dev', 'billing');
    await ui.open('/dev/vault/billing/released');
    const previous = ui.role('region', 'Previous values');
    await expect
      .poll(() => previous.innerText())
      .toMatch(/1 instance may still use .*Do not revoke it yet\.\s+pod-2/);
    await ui.expectAccessible();
    transaction.release();
    await previous.getByText('You can revoke it.').waitFor();

    await set('a wrong password');
    await team.release('dev', 'billing');
    await ui.role('link', 'Open release 3').click();
    await ui.role('status').getByText('2 failed').waitFor();
    await ui.role('row', /pod-1.*database threw VerificationError/).waitFor();
    await ui.open('/dev');
    await ui.text('2 instances are failing with vault / billing').waitFor();
    await ui.text('2 of 2 failing').first().waitFor();
    await ui.open('/dev/vault/billing');
    await ui.role('region', 'Needs attention').getByText('failing with vault / billing').waitFor();
    await ui.expectAccessible();

    await ui.open('/dev/vault');
    await ui.role('link', 'vault / billing, Release 3').click();
    await ui.role('heading', 'Release 3').waitFor();
    await ui.button('Roll back').click();
    await ui.dialog.getByText(/earlier value of password\. .* may have been revoked/).waitFor();
    await ui.dialog.getByRole('button', { name: 'Roll back' }).click();
    await ui.text('Rollback to release 2').waitFor();
  });
}
