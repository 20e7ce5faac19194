import { expect, it } from 'vitest';
import { intercept } from '../intercept.js';
import { Retries } from '../retries.js';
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

  it("stays on its release when a colleague releases, and does not undo the colleague's release", async () => {
    const { team, name, release } = await addBilling(ui.fixture, 'tariff', 'prod');
    for (const version of [1, 2]) await release({ version });
    await ui.openAs('tariff-releaser', '/prod/tariff/billing/released');
    await ui.page.waitForURL(/released\/2$/);
    await ui.button('Roll back').click();
    await ui.dialog.getByText('This undoes release 2 of tariff / billing').waitFor();
    await ui.region('Changes').getByText('+ 1').waitFor();
    await release({ version: 3 });
    await ui.text('This release has been replaced. Release 3 is current.').waitFor();
    ui.expectErrors(/status of 409/);
    await ui.dialog.getByRole('button', { name: 'Roll back' }).click();
    await ui.text('is 3, not 2; nothing was changed').waitFor();
    await ui.role('heading', 'Release 2 of billing').waitFor();
    expect(await ui.button('Roll back').count()).toBe(0);
    expect((await team.viewer.namespace(name)).current?.release).toBe('3');

    await ui.open('/prod/tariff/billing?view=history');
    await ui.page.waitForURL(/release=%223%22/);
    await release({ version: 4 });
    await ui.button('Roll back to this release').waitFor();
    await ui.role('heading', 'Release 3').waitFor();
  });

  it('makes no statement from a response that is older than the release or its rollback', async () => {
    const { team, name, edit, release } = await addBilling(ui.fixture, 'levee');
    await release({ 'retry.max': 3 });
    const { config } = ui.fixture.instance(await ui.fixture.deploy('dev', 'levee'), {
      onWarning: () => undefined,
    });
    config.onChange(await config.ref(Retries), ({ current }) => {
      if (current.max === 7) throw new RangeError('too many');
    });
    await expect.poll(() => team.viewer.progress(name)).toMatchObject({ applied: 1 });
    const progress = await team.viewer.allProgress('dev', 'levee');
    const state = await team.viewer.namespace(name);
    await edit({ 'retry.max': 7 });
    const { draft } = await team.viewer.namespace(name);
    const documents = [{ app: 'levee', namespace: 'billing', seenDraft: draft?.revision }];
    await team.releaser.release({ env: 'dev', documents, policy: { rollBack: true } });
    const detail = { ...(await team.viewer.releaseDetail(name, '2')), isInForce: true };
    const stale = [
      await intercept(ui.page, '*/progress?*', () => ({ json: progress })),
      await intercept(ui.page, '*/namespaces/billing', () => ({ json: state })),
      await intercept(ui.page, '*/releases/2*', () => ({ json: detail })),
    ];
    await ui.openAs('levee-releaser', '/dev/levee/billing/released/2');
    await ui.text('Failed and rolled back').waitFor();
    expect(await ui.page.locator('main').innerText()).not.toMatch(
      /This release is current|on the instances|Roll back/,
    );
    for (const recover of stale) await recover();
    await ui.open('/dev/levee/billing/released');
    await ui.text('This is the automatic rollback of release 2').waitFor();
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
    await ui.dialog.getByText('It also changes: fare / limits').waitFor();
    expect(await values()).toEqual(['new', 'new']);
    await ui.dialog.getByRole('button', { name: 'Roll back' }).click();
    await expect.poll(values).toEqual(['old', 'old']);

    for (const path of ['/dev', '/dev/fare/limits/released']) {
      await ui.open(path);
      await ui.text('Rollback to release 1').first().waitFor();
      expect(await ui.button('Roll back').count()).toBe(0);
    }
    await ui.role('link', 'History').click();
    await ui.role('heading', 'Release 3').waitFor();
    await expect.poll(() => ui.button('Roll back').count()).toBe(0);
    await ui.open('/dev/fare/limits?view=history&release=%222%22');
    await ui.role('button', 'Roll back').first().click();
    await ui.dialog.getByText('was rolled back by release').waitFor();
    expect(await values()).toEqual(['old', 'old']);
    await ui.button('Release again').click();
    await expect.poll(values).toEqual(['old', 'new']);
  });

  it('restores a release whose displayed time is typed', async () => {
    const { team, name, release } = await addBilling(ui.fixture, 'dues');
    await release({ version: 1 });
    const { releasedAt } = await team.viewer.releaseDetail(name, '1');
    await ui.openAs('dues-releaser', `/dev/dues?restore=${new Date(releasedAt + 2_000).toISOString()}`);
    const second = await ui.page.evaluate<string>(`new Date(${releasedAt}).toLocaleString('sv')`);
    // The field has no seconds at a full minute.
    await ui.field('Values as of').fill(second.replace(' ', 'T').replace(/:00$/, ''));
    const restoredTo = (): number => Date.parse(new URL(ui.page.url()).searchParams.get('restore')!);
    await expect.poll(restoredTo).toBe(releasedAt - (releasedAt % 1_000) + 999);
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
