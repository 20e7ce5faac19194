import { setTimeout as sleep } from 'node:timers/promises';
import { type CenterClient } from '@conclave/center-api';
import { inClientProcess } from '../sdk/client-process.js';
import { type Figures } from '../sdk/task.js';
import { type FleetTask, fleetNamespace } from './fleet.js';

const { env, ...document } = fleetNamespace;
/**
 * The number of processes for the instances. Instances of one process share its core, unlike in production.
 */
const processes = 2;
/** The first releases are slower, until the code is compiled. */
export const warmUps = 5;
/**
 * The pause between releases, in which the instances report. People do not release faster than that. A large fleet
 * waits a second before it reports, and its reports then occupy both cores for more than another second.
 */
const settledMs = 3_000;
const startLimitMs = 180_000;
const endLimitMs = 30_000;

/** Creates and releases the namespace. Returns a function that releases a new value, and reports how long that took. */
export async function prepareReleases(center: CenterClient): Promise<() => Promise<number>> {
  await center.createEnv({ name: env });
  await center.createApp({ name: document.app });
  await center.createNamespace(document.app, { name: document.namespace });
  const release = async (): Promise<number> => {
    const sentAt = Date.now();
    await center.editDraft(fleetNamespace, { set: { sentAt } });
    await center.release({ env, documents: [document] });
    const elapsedMs = Date.now() - sentAt;
    await sleep(settledMs);
    return elapsedMs;
  };
  await release();
  return release;
}

export interface Fleet {
  release(): Promise<number>;
  /** Resolves after the last release, with each figure of the process in which it is worst. */
  figures(): Promise<Figures>;
}

interface FleetSetting {
  readonly center: CenterClient;
  readonly release: () => Promise<number>;
  readonly addresses: string;
  readonly instances: number;
  /** Aborting kills the processes. */
  readonly signal?: AbortSignal;
}

/** Resolves when all instances have reported. */
export async function startFleet(
  { center, release, addresses, instances, signal }: FleetSetting,
  options: Omit<FleetTask, 'kind' | 'first' | 'size'>,
): Promise<Fleet> {
  const size = instances / processes;
  const finished = Promise.all(
    Array.from({ length: processes }, (_, at) => {
      const task = { ...options, kind: 'fleet', first: at * size, size } as const;
      return inClientProcess({ library: 'conclave', address: addresses, task }, signal);
    }),
  );
  const deadline = performance.now() + startLimitMs;
  do {
    if (performance.now() > deadline) throw new Error(`not all of ${instances} instances have started`);
    await Promise.race([sleep(500), finished]);
  } while ((await center.instances(env)).length < instances);
  const figures = async (): Promise<Figures> => {
    // An instance that falls behind applies only the newest release, and its process would wait forever.
    const all = await Promise.race([finished, sleep(endLimitMs, undefined, { ref: false })]);
    if (all === undefined)
      throw new Error('an instance has skipped a release; repeat the run on an idle machine');
    return Object.fromEntries(
      Object.keys(all[0]).map((name) => [name, Math.max(...all.map((each) => each[name]))]),
    );
  };
  return { release, figures };
}
