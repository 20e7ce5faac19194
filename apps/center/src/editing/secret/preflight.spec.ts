import { expect, it, onTestFinished } from 'vitest';
import { billing, root, SecretWorld } from '../../testing/secret-world.js';

it('preflight validates the first secret of a namespace decrypted, and stores no cleartext', async () => {
  const world = await SecretWorld.open();
  onTestFinished(() => world.close());
  const { client } = await world.instance('shop', 'billing', { appKey: await world.keyOf('shop') });
  client.config.addValidator((documents) => {
    const password = documents.get('billing')?.values.get('password');
    return password === 'hunter2' ? [`${password} is weak`] : [];
  });
  await world.save(billing, 'user: app\n');
  await world.release(billing);
  const written: string[] = [];
  world.client.watch.events('/', { prefix: true }).subscribe(({ changes }) => {
    for (const change of changes)
      if (change.type === 'put') written.push(new TextDecoder().decode(change.value));
  });
  await world.set(billing, 'password', 'hunter2');
  const { preflight } = await world.center.releases.release(root, {
    env: 'prod',
    documents: [billing],
    dryRun: true,
  });
  expect(preflight?.groups).toMatchObject([{ violations: [{ message: '[secret] is weak' }] }]);
  expect(written.join()).toContain('[secret] is weak');
  expect(written.join()).not.toContain('hunter2');
});
