import { expect, it, onTestFinished } from 'vitest';
import { clusterFlag, createMembers } from '../in-process-member.js';
import { SecuredFixture } from '../secured-fixture.js';

it('shows a team the rejected logins of its tokens on all members', async () => {
  const members = await createMembers('m1', 'm2', 'm3');
  await Promise.all(members.map((member) => member.start(clusterFlag(members))));
  const fixture = new SecuredFixture();
  onTestFinished(() => fixture.end());
  await fixture.start({ member: members[0] });
  const [shop, pay] = [await fixture.addTeam('shop'), await fixture.addTeam('pay')];
  const { name: token } = await fixture.root.createAppToken({ env: 'prod', app: 'shop', rights: [] });
  for (const { url } of members) {
    for (const username of [token, 'shop@prod/unknown', 'shop-editor']) {
      const client = fixture.client({ endpoints: [url], auth: { username, password: 'outdated' } });
      await expect(client.kv.get('a')).rejects.toMatchObject({ code: 'unauthorized' });
      await client.close();
    }
  }
  const { incidents } = shop.viewer;
  expect(await incidents.rejectedLogins('prod')).toMatchObject({
    isRecorded: true,
    logins: [{ app: 'shop', token, count: 3, addresses: ['127.0.0.1'] }],
  });
  expect((await incidents.rejectedLogins('dev')).logins).toEqual([]);
  expect((await pay.viewer.incidents.rejectedLogins('prod', 'shop')).logins).toEqual([]);
});
