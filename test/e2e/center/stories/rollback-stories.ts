import { expect, it } from 'vitest';
import { addBilling } from './billing.js';
import { type ProductionConsole } from './production-console.js';

export function rollbackStories(ui: ProductionConsole): void {
  it('names the restored release of each namespace in a rollback', async () => {
    const { team, name, edit, release } = await addBilling(ui.fixture, 'vat', 'prod');
    await team.admin.createNamespace('vat', { name: 'rates' });
    await release({ version: 0 });
    for (const version of [1, 2]) {
      await edit({ version });
      await team.editor.editDraft({ ...name, namespace: 'rates' }, { set: { version } });
      await team.release('prod', 'billing', 'rates');
    }
    await team.releaser.rollback(name);
    await expect(team.releaser.rollback({ ...name, to: '3' })).rejects.toThrow('awaits approval');
    const { requests } = await team.approver.approvals.list('prod');
    const { id } = requests.find(({ kind }) => kind === 'rollback')!;
    await ui.openAs('vat-approver', `/prod/-/approvals/${id}`);
    await ui.text('Restores release 3 of vat / billing').waitFor();
    await ui.open('/prod/vat');
    await ui.text('Rollback to release 1 of vat / rates').waitFor();
    await ui.open('/prod/vat/rates/released');
    await ui.text('This release also changed').getByRole('link', { name: 'vat / billing' }).waitFor();
  });

  it('rolls back several namespaces as a whole, and brings one back only from its history', async () => {
    const { team, name } = await addBilling(ui.fixture, 'fare');
    const together = ['billing', 'limits'].map((namespace) => ({ ...name, namespace }));
    const values = async (): Promise<readonly unknown[]> => {
      const states = await Promise.all(together.map((each) => team.viewer.namespace(each)));
      return states.map(({ current }) => /^shared: (.*)$/m.exec(current?.content ?? '')?.[1]);
    };
    await team.admin.createNamespace('fare', { name: 'limits' });
    for (const shared of ['old', 'new']) {
      for (const each of together) await team.editor.editDraft(each, { set: { shared } });
      await team.release('dev', 'billing', 'limits');
    }
    expect(await values()).toEqual(['new', 'new']);
    await ui.openAs('fare-releaser', '/dev');
    await ui.role('button', 'Roll back').first().click();
    await expect.poll(values).toEqual(['old', 'old']);

    for (const path of ['/dev', '/dev/fare/limits/released']) {
      await ui.open(path);
      await ui.role('button', 'Roll back').first().click();
      await ui.text('and this rollback would bring it back').waitFor();
    }
    await ui.open('/dev/fare/limits?view=history&release=%222%22');
    await ui.role('button', 'Roll back').first().click();
    await ui.dialog.getByText('was rolled back by release').waitFor();
    expect(await values()).toEqual(['old', 'old']);
    await ui.button('Release again').click();
    await expect.poll(values).toEqual(['old', 'new']);
  });

  it('rolls back to an older release with other secrets only after a choice', async () => {
    const { team, name, release } = await addBilling(ui.fixture, 'ferry');
    for (const version of [1, 2, 3]) {
      await team.editor.secrets.set(name, [{ path: 'password', value: `password ${version}` }]);
      await release({ version });
    }
    await ui.openAs('ferry-releaser', '/dev/ferry/billing?view=history&release=%221%22');
    await ui.role('button', 'Roll back').first().click();
    await ui.dialog.getByText('has other secrets than the current release').waitFor();
    const confirm = ui.dialog.getByRole('button', { name: 'Roll back' });
    expect(await confirm.isDisabled()).toBe(true);
    await ui.field('Keep the current secrets').check();
    await ui.dialog.getByText('+ 1').waitFor();
    await ui.expectAccessible();
    await confirm.click();
    await expect.poll(async () => (await team.viewer.namespace(name)).current?.release).toBe('4');
    expect((await team.viewer.releaseDetail(name, '4')).changes).toMatchObject([{ path: 'version' }]);
  });

  it('says that a rollout has no instance, and that a rollback aborts it, also outside production', async () => {
    const { team, name, edit, release } = await addBilling(ui.fixture, 'duty');
    for (const version of [1, 2]) await release({ version });
    await edit({ version: 3 });
    const documents = [{ app: name.app, namespace: name.namespace }];
    const { id } = await team.releaser.rollouts.start({ env: 'dev', documents, plan: { steps: ['1'] } });
    await ui.openAs('duty-releaser', '/dev');
    await ui.text('waiting for a healthy instance').first().waitFor();
    await ui.button('Roll back').first().click();
    await ui.dialog.getByText('A release or rollback aborts that rollout.').waitFor();
    await ui.dialog.getByRole('button', { name: 'Roll back' }).click();
    await expect.poll(async () => (await team.viewer.namespace(name)).current?.release).toBe('3');
    await ui.open(`/dev/-/rollouts/${id}`);
    await ui.text('The draft no longer has these changes').waitFor();
    await ui.region('Changes').getByText('+ 3').waitFor();
  });
}
