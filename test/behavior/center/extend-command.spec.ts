import { expect, it } from 'vitest';
import { useFixture } from '../behavior-fixture.js';

const fixture = useFixture();

it('conclave config extend sets and removes the bases of a draft', async () => {
  await fixture.config('set', 'mail/common', 'level=info', '--create');
  await fixture.config('set', 'mail/main', 'port=1', '--create');
  for (let run = 0; run < 2; run += 1) {
    expect(await fixture.config('extend', 'mail/main', 'mail/common')).toMatchObject({ code: 0 });
  }
  await fixture.config('release', 'mail/common', 'mail/main');
  expect(String((await fixture.config('get', 'mail/main', 'level')).stdout).trim()).toBe('info');
  expect(await fixture.config('extend', 'mail/main')).toMatchObject({ code: 2 });
  expect(String((await fixture.config('extend', 'mail/main', '--none')).stdout)).toContain('mail/common');
  // The draft now conflicts with a rollback, and saving it would silently confirm its value.
  await fixture.config('set', 'mail/main', 'port=2');
  await fixture.config('release', 'mail/main');
  await fixture.config('set', 'mail/main', 'port=3');
  await fixture.config('rollback', 'mail/main');
  expect(await fixture.config('extend', 'mail/main', '--none')).toMatchObject({ code: 3 });
  expect(await fixture.config('instances', 'mail/main')).toMatchObject({ code: 2 });
});

it('conclave config instances names the base whose release an instance has rejected', async () => {
  await fixture.config('set', 'shop/common', 'level=info', '--create');
  await fixture.config('set', 'shop/main', 'port=1', '--create');
  await fixture.config('extend', 'shop/main', 'shop/common');
  await fixture.config('release', 'shop/common', 'shop/main');
  const { config } = fixture.instance({ app: 'shop', env: 'dev', instanceId: 'pod-1' });
  config.addValidator((documents) =>
    documents.get('main')?.tree['level'] === 'info' ? [] : ['level: unknown'],
  );
  config.document$('main').subscribe();
  await config.whenLive();
  await fixture.config('set', 'shop/common', 'level=loud');
  await fixture.config('release', 'shop/common', '--override-check', 'a test');
  const listed = async () => String((await fixture.config('instances')).stdout);
  await expect.poll(listed).toContain('main 1 (rejected because of shop/common 2');
  expect(await listed()).not.toContain('runs 1');
  await fixture.config('set', 'shop/main', 'port=2');
  await fixture.config('release', 'shop/main');
  await expect
    .poll(listed)
    .toMatch(/main 2 \(rejected because of (?=[^;]*shop\/main 2)(?=[^;]*shop\/common 2).*runs 1/);
});
