import { filter, firstValueFrom } from 'rxjs';
import { release } from '../../e2e/sdk/release.js';
import { fillKeys, inLanes, keyFolder } from './filling.js';
import { type Job, type Stage, type Work } from './job.js';
import { appOf } from './stage.js';

const overKeys = { usualSize: 10_000, fill: fillKeys };

/** The jobs in which the SDK reads many keys, or keeps them up to date. */
export const stateJobs: readonly Job[] = [
  {
    name: 'SDK: instances$, subscriptions to 1,000 joining',
    usualSize: 20,
    prepare: (stage) => instances(stage, stage.size, 1_000),
  },
  {
    name: 'SDK: instances$, instances joining',
    usualSize: 500,
    prepare: (stage) => instances(stage, 20, stage.size),
  },
  {
    name: 'SDK: start with namespaces of 200 values',
    usualSize: 10,
    folder: '/conclave',
    fill: fillNamespaces,
    prepare: start,
  },
  { name: 'SDK: state of keys, first value', ...overKeys, prepare: firstValue },
  { name: 'SDK: state of keys, all deleted at once', ...overKeys, prepare: emptiedState },
  { name: 'SDK: stream of keys', ...overKeys, prepare: stream },
];

function instances({ client, size }: Stage, subscriptions: number, count: number): Work {
  const value = JSON.stringify({ v: 1, address: 'http://orders.example', metadata: {}, healthy: true });
  const complete = () =>
    firstValueFrom(client.services.instances$('orders').pipe(filter((list) => list.length === count)));
  return async () => {
    const lists = Array.from({ length: subscriptions }, complete);
    await inLanes(count, 50, (at) => client.kv.put(`services/orders/instance-${at}`, value));
    await Promise.all(lists);
    return () => size;
  };
}

function fillNamespaces({ client, size }: Stage): Promise<void> {
  return inLanes(size, 8, (part) => {
    const lines = Array.from({ length: 200 }, (_, at) => `value${at}: https://part-${part}.example/${at}\n`);
    return release(client, 1n, { [`${appOf(size)}/part-${part}`]: { content: lines.join('') } });
  });
}

function start({ client, size }: Stage): Work {
  return async () => {
    const first = (part: number) => firstValueFrom(client.config.document$(`part-${part}`));
    const views = await Promise.all(Array.from({ length: size }, (_, part) => first(part)));
    return () => views.filter((view) => view.exists).length;
  };
}

function firstValue({ client }: Stage): Work {
  return async () => {
    const view = await firstValueFrom(client.watch.state(keyFolder));
    return () => view.entries.size;
  };
}

async function emptiedState({ client }: Stage): Promise<Work> {
  const view$ = client.watch.state(keyFolder);
  await firstValueFrom(view$);
  return async () => {
    const emptied = firstValueFrom(view$.pipe(filter((view) => view.entries.size === 0)));
    await client.kv.delete(keyFolder, { prefix: true });
    const { changed } = await emptied;
    return () => changed.size;
  };
}

function stream({ client }: Stage): Work {
  return async () => {
    let entries = 0;
    for await (const entry of client.kv.stream(keyFolder, { prefix: true }))
      if (entry.value.length > 0) entries++;
    return () => entries;
  };
}
