import { expect, it } from 'vitest';
import { addBilling } from './billing.js';
import { type ProductionConsole } from './production-console.js';

export function approvalStories(ui: ProductionConsole): void {
  it('requests approval as an editor and as a releaser, and a second releaser approves and applies', async () => {
    const { shop, instances } = ui.fixture;
    const inProd = instances.filter(({ id }) => id.startsWith('shop-prod-'));
    const running = (): number[] => inProd.map(({ config }) => config.value.maxRetries);
    ui.expectErrors(/status of 403/);
    await shop.editor.editDraft({ env: 'prod', app: 'shop', namespace: 'main' }, { set: { 'retry.max': 7 } });
    await ui.openAs('shop-editor', '/prod/shop/-/release');
    await ui.region('Preflight').getByText('Checked by').first().waitFor();
    await ui.text('Recommended: roll out gradually.').waitFor();
    await ui.chooseWay('Direct release');
    await ui.button('Request approval').click();
    expect(await ui.button('Approve').getAttribute('aria-description')).toContain('releaser role');
    await ui.button('Withdraw request').click();
    await ui.text('Withdrawn').waitFor();
    await ui.openAs('shop-releaser', '/prod/shop/-/release');
    await ui.chooseWay('Direct release');
    await ui.button('Request approval').click();
    expect(await ui.button('Approve').getAttribute('aria-description')).toContain('another releaser');
    await ui.open('/-/environments');
    const prod = ui.role('region', 'prod');
    await expect.poll(() => prod.getByLabel('Protected', { exact: true }).isChecked()).toBe(true);
    await ui.openAs('shop-approver', '/prod');
    await ui.role('link', /Release of shop \/ main · Awaits approval/).click();
    await ui.text('+ 7').waitFor();
    await ui.text('shop / main is used by 2 instances').waitFor();
    await ui.region('Preflight at the time of the request').getByText('Passed').first().waitFor();
    await ui.expectAccessible();
    await ui.button('Approve').click();
    await ui.button('Release to 2 instances').waitFor();
    expect(running()).toEqual([3, 3]);
    await ui.button('Release to 2 instances').click();
    await ui.page.waitForURL(/released\/2$/);
    await expect.poll(running).toEqual([7, 7]);
    expect((await shop.viewer.approvals.list('prod')).requests[0]).toMatchObject({
      state: 'used',
      requested: { by: { name: 'shop-releaser' } },
      decided: { by: { name: 'shop-approver' } },
    });
    await ui.open('/prod/-/approvals');
    await ui.role('link', 'Approved by shop-approver').first().click();
    await ui.text(/Applied/).waitFor();
  });

  it('shows a request next to its draft, and unlocks the draft only after a warning', async () => {
    const { team, name, edit, release } = await addBilling(ui.fixture, 'toll', 'prod');
    await release({ fee: 1 });
    await edit({ fee: 2 });
    const documents = [{ app: name.app, namespace: name.namespace }];
    await expect(team.editor.release({ env: 'prod', documents })).rejects.toThrow('awaits approval');
    await ui.openAs('toll-releaser', '/prod/toll/-/release');
    await ui.page.locator('form').getByRole('link', { name: 'View request' }).waitFor();
    const [request] = (await team.approver.approvals.list('prod')).requests;
    await team.approver.approvals.approve(request!);
    await ui.open('/prod/toll/-/release');
    await ui.button('Release to 0 instances').waitFor();
    await ui.open('/prod/toll/billing');
    await ui.text('Release of toll / billing · Approved, not applied').waitFor();
    expect(await ui.button(/^Discard/).getAttribute('aria-description')).toContain('Edit anyway');
    await ui.expectAccessible();
    await ui.button('Edit anyway').click();
    await ui.button(/^Discard/).click();
    await ui.dialog.getByRole('button', { name: /^Discard/ }).click();
    await ui.text('Approved, not applied').waitFor({ state: 'detached' });
  });

  it('shows why a request was rejected, next to its draft and in the lists', async () => {
    const { team, name, edit } = await addBilling(ui.fixture, 'fine', 'prod');
    await edit({ fee: 2 });
    const documents = [{ app: name.app, namespace: name.namespace }];
    await expect(team.editor.release({ env: 'prod', documents })).rejects.toThrow('awaits approval');
    const [request] = (await team.approver.approvals.list('prod')).requests;
    await team.approver.approvals.reject(request!, { comment: 'too high' });
    const reason = 'Rejected by fine-approver: too high';
    await ui.openAs('fine-editor', '/prod');
    for (const region of ['Needs attention', 'Timeline']) await ui.region(region).getByText(reason).waitFor();
    await ui.open('/prod/fine/billing');
    await ui.text(reason).waitFor();
    await ui.role('link', 'Review 1 change').click();
    await ui.text('The request for this draft was rejected').waitFor();
    await edit({ fee: 1 });
    await ui.text(reason).waitFor({ state: 'detached' });
  });

  it('warns of a request before an import, a promotion, a key rotation and a change of its base', async () => {
    const { team, name } = await addBilling(ui.fixture, 'levy', 'prod');
    const base = { ...name, namespace: 'base' };
    await team.admin.createNamespace('levy', { name: 'base' });
    await team.editor.editDraft(base, { set: { rate: 1 } });
    await team.release('prod', 'base');
    await team.editor.editDraft(base, { set: { rate: 2 } });
    await team.editor.editDraft({ ...name, env: 'dev' }, { set: { fee: 5 } });
    await team.release('dev', 'billing');
    await team.editor.saveDraft(name, { content: 'tax: 1\n', seen: '0', extends: ['levy/base'] });
    await team.editor.secrets.set(name, [{ path: 'token', value: 'hunter2' }]);
    const documents = [{ app: name.app, namespace: name.namespace }];
    await expect(team.editor.release({ env: 'prod', documents })).rejects.toThrow('awaits approval');
    const [request] = (await team.approver.approvals.list('prod')).requests;
    const expectLocked = (label: string): Promise<void> =>
      expect.poll(() => ui.button(label).getAttribute('aria-description')).toContain('Edit anyway');
    await ui.openAs('levy-admin', '/prod/levy/-/release');
    await ui.role('checkbox', 'billing').uncheck();
    await ui.text('That request extends levy / base').waitFor();
    await ui.open('/prod/levy/billing?view=settings');
    await expectLocked('Rotate data key');
    await ui.open('/prod/-/config?open=import');
    const file = { name: 'billing.yaml', mimeType: '', buffer: Buffer.from('tax: 2\n') };
    await ui.page.getByLabel('App', { exact: true }).fill('levy');
    await ui.page.keyboard.press('Tab');
    await ui.page.locator('input[type=file]').setInputFiles(file);
    await ui.button('Replace drafts by other authors').click();
    await expectLocked('Draft 1 document');
    await ui.open('/dev/levy/billing?view=compare&with=prod');
    await ui.role('checkbox', 'fee').check();
    await expectLocked('Promote 1 change to prod draft');
    await ui.button('Edit anyway').click();
    await ui.button('Promote 1 change to prod draft').click();
    await ui.role('row', /fee.*In prod draft/).waitFor();
    await ui.open(`/prod/-/approvals/${request!.id}`);
    await ui.text('levy-admin edited the draft of levy / billing').waitFor();
  });
}
