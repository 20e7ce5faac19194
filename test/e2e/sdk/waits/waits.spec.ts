import { type ConclaveClient } from '@conclave/client';
import { type EmbeddedMember, startEmbedded } from '@conclave/client/testing';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { repositoryRoot } from '../../../members/member-process.js';
import { Relay } from '../../../members/relay.js';
import { idles, idlesAway } from './idles.js';
import { publicWaits } from './public-waits.js';
import { WaitingProcess } from './waiting-process.js';
import { others, waits } from './waits.js';
import { WhatOthersDo } from './what-others-do.js';

const manifest = JSON.parse(readFileSync(join(repositoryRoot, 'libs/client/package.json'), 'utf8')) as {
  readonly exports: Readonly<Record<string, { readonly types: string }>>;
};
/** All entry points except `./admin`. That one uses `fetch`, whose connections keep the process running. */
const entryPoints = Object.entries(manifest.exports)
  .filter(([name]) => name !== './admin')
  .map(([, { types }]) => types.replace('./dist/', ''));
/**
 * This number of connection attempts takes longer than any pause between them. So a process that nothing
 * keeps running has ended by then.
 */
const attempts = 5;
/** One of each kind for quick runs: a call, a lock, a watch, a start with configuration, a stop. */
const always = ['Kv.get', 'DistributedMutex.run', 'Watches.events', 'Configs.ref', 'ScheduledJob.stop'];
const isFull = process.env['CONCLAVE_FULL'] === '1';
const names = isFull ? Object.keys(waits) : always;
const some = (table: object): string[] => Object.keys(table).slice(0, isFull ? undefined : 2);

describe('the table of waits', () => {
  it('names everything in the public API that a caller can wait for', () => {
    const expected = [...publicWaits(entryPoints), 'start of a Nest application'];
    expect([...Object.keys(waits), ...Object.keys(others)].sort()).toEqual(expected.sort());
  });
});

describe('a process', () => {
  let member: EmbeddedMember;
  let client: ConclaveClient;
  let port: number;
  let marks = 0;

  beforeAll(async () => {
    member = await startEmbedded({ port: 0 });
    client = member.client();
    port = Number(new URL(member.address ?? '').port);
  });
  afterAll(() => member.stop());

  async function outcome(name: string, scenario: 'away' | 'restart'): Promise<string> {
    const mark = `${(marks += 1)}`;
    const line = await Relay.to(port);
    if (scenario === 'away') line.cut();
    const doing = await WhatOthersDo.begin(client, mark);
    const waiting = new WaitingProcess('waiting-program.js', [name, line.address, mark, scenario]);
    await waiting.said('prepared');
    line.cut();
    await Promise.race([line.hasRejected(attempts), waiting.ended]);
    line.restore();
    waiting.signal('SIGUSR2');
    await doing.until(waiting.ended);
    await line.close();
    return `${waiting.output.trim().split('\n').at(-1)}, status ${await waiting.ended}`;
  }

  it.concurrent.each(names)(
    'that waits for %s runs until a store that was away from the start is there',
    async (name) => {
      expect(await outcome(name, 'away')).toBe('settled, status 0');
    },
  );

  it.concurrent.each(names)('that waits for %s runs while the store restarts', async (name) => {
    expect(await outcome(name, 'restart')).toBe('settled, status 0');
  });

  async function idle(name: string, endpoint: string): Promise<string> {
    const ending = new WaitingProcess('idle-program.js', [name, endpoint]);
    const status = await ending.ended;
    return `${ending.output.trim()}, status ${status}`;
  }

  it.concurrent.each(some(idles))('that %s, and is idle, ends by itself', async (name) => {
    expect(await idle(name, `127.0.0.1:${port}`)).toBe('kept by [], status 0');
  });

  it.concurrent.each(some(idlesAway))('that %s, and is idle, ends by itself', async (name) => {
    const line = await Relay.to(port);
    line.cut();
    expect(await idle(name, line.address)).toBe('kept by [], status 0');
    await line.close();
  });
});
