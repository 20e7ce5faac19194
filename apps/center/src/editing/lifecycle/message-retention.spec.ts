import { type ConclaveClient } from '@conclave/client';
import { fakeConclave } from '@conclave/client/testing';
import { firstValueFrom } from 'rxjs';
import { beforeEach, expect, it } from 'vitest';
import { openTestCenter } from '../../testing/test-center.js';

const folder = '/conclave/scopes/prod/shop/topics/';
let fake: ReturnType<typeof fakeConclave>;
let shop: ConclaveClient;

const keys = async (prefix = folder) =>
  (await shop.kv.range(prefix, { prefix: true })).entries.map(({ key }) => key.slice(prefix.length));

beforeEach(async () => {
  fake = fakeConclave();
  shop = fake.client({ scope: 'app', config: { app: 'shop', env: 'prod' } });
  const defects: unknown[] = [];
  const options = {
    clock: fake.clock,
    wall: () => fake.clock.wall(),
    onDefect: (error: unknown) => defects.push(error),
  };
  const centers = [
    await openTestCenter(fake.client(), options),
    await openTestCenter(fake.client(), options),
  ];
  return async () => {
    for (const center of centers) await center.close();
    expect(defects).toEqual([]);
  };
});

it('deletes the whole backlog of quiet topics in one pass, and a subscriber learns of the gap', async () => {
  const after = await shop.topics.publish('news', 'first', { keep: '10s' });
  for (let count = 0; count < 1_200; count += 1) await shop.topics.publish('news', 'more', { keep: '10s' });
  await shop.topics.publish('order/1', 'shipped', { keep: '10s' });
  await fake.advance('31s');
  expect(await keys()).toEqual(['news/floor', 'order%2F1/floor']);
  await expect(firstValueFrom(shop.topics.subscribe('news', { after }))).rejects.toMatchObject({
    code: 'compacted',
  });
});

it('never moves the floor past a message that is kept', async () => {
  const after = await shop.topics.publish('news', 'old', { keep: '1s' });
  await shop.topics.publish('news', 'kept', { keep: '2m' });
  await shop.topics.publish('news', 'short', { keep: '1s' });
  await fake.advance('100s');
  expect(await keys()).toHaveLength(3);
  expect(await firstValueFrom(shop.topics.subscribe('news', { after }))).toMatchObject({ text: 'kept' });
  await fake.advance('60s');
  expect(await keys()).toEqual(['news/floor']);
});

it('leaves other scopes, and keys that are no messages', async () => {
  for (const scope of ['app', 'env', 'global'] as const)
    await shop.topics.publish('news', 'a', { scope, keep: '1s' });
  await fake.settle();
  await shop.kv.put(`${folder}news/messages/own`, 'not a message');
  await shop.kv.put(`${folder}news/other`, Uint8Array.of(1, 0, 0, 0, 0, 0, 0, 0, 1));
  await shop.topics.publish('news', 'b', { keep: '1s' });
  await fake.advance('31s');
  expect(await keys()).toEqual(['news/floor', 'news/messages/own', 'news/other']);
  expect(await keys('topics/news/messages/')).toHaveLength(1);
  expect(await keys('/conclave/scopes/prod/_env/topics/news/messages/')).toHaveLength(1);
});
