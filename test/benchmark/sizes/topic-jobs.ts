import { count, filter, firstValueFrom, take } from 'rxjs';
import { countKeys, inLanes } from './filling.js';
import { type Job, type Stage, type Work } from './job.js';

const usualSize = 10_000;
const topic = 'orders';
const body = 'm'.repeat(100);

export const topicJobs: readonly Job[] = [
  { name: 'SDK: late subscriber of messages', usualSize, fill: fillExpired, prepare: lateSubscriber },
  { name: 'SDK: removal of expired messages', usualSize, fill: fillExpired, prepare: removal },
];

/** A message that is kept stands before the expired ones during the filling, so that none is removed yet. */
async function fillExpired({ client, size }: Stage): Promise<void> {
  await client.topics.publish(topic, body);
  const { entries } = await client.kv.range(`topics/${topic}/messages/`, { prefix: true });
  await inLanes(size, 200, () => client.topics.publish(topic, body, { keep: 1 }));
  await client.kv.delete(entries[0].key);
}

function lateSubscriber({ client, size }: Stage): Work {
  return async () => {
    const message$ = client.topics.subscribe(topic, { after: 'beginning' });
    const received = await firstValueFrom(message$.pipe(take(size), count()));
    return () => received;
  };
}

/** The first message of a publisher starts the removal. It is over when the floor has reached the last expired one. */
async function removal(stage: Stage): Promise<Work> {
  const { client, size } = stage;
  const messages = `topics/${topic}/messages/`;
  const { entries } = await client.kv.range(messages, {
    prefix: true,
    sort: { by: 'mod', order: 'descend' },
    limit: 1,
  });
  const floor$ = client.config.value$(`topics/${topic}/floor`, { default: '0' });
  return async () => {
    await client.topics.publish(topic, body);
    await firstValueFrom(floor$.pipe(filter((floor) => BigInt(floor) >= entries[0].modRevision)));
    return async () => size + 1 - (await countKeys(stage, messages));
  };
}
