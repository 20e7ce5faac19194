import { fork } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { memoryFencingGate, type MigrationOptions } from '@conclave/client';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { ClusterFixture } from '../../e2e/cluster/cluster-fixture.js';
import { connect } from '../../e2e/cluster/shop-fixture.js';
import { centerOf } from '../../e2e/cluster/upgrade-center.js';
import { repositoryRoot } from '../../members/member-process.js';
import { loadReleasedSdk, releasedProgram, releasedSdk, releases } from '../../members/released-program.js';
import { type TurnMessage } from './scope-worker.js';

const commit = releases['0.1.0-second'];
const currentSdk = pathToFileURL(join(repositoryRoot, 'libs/client/dist/index.js')).href;
const turnsPerStep = 200;
const patience = { timeout: 120_000 };

/** The resources that the locks protect. Their gate keeps its resource names through the migration. */
class Resources {
  readonly overlaps: string[] = [];
  readonly fencedOff: string[] = [];
  private readonly gate = memoryFencingGate();
  private readonly holders = new Map<string, Set<string>>();

  async take(worker: string, { resource, step, token, clusterId }: TurnMessage): Promise<void> {
    const holders = this.holders.get(resource) ?? new Set<string>();
    this.holders.set(resource, holders);
    if (step === 'leave') holders.delete(worker);
    else if (holders.add(worker).size > 1) this.overlaps.push(`${resource}: ${[...holders].join(' and ')}`);
    const fence = { token: BigInt(token), clusterId: BigInt(clusterId) };
    await this.gate
      .run(resource, fence, () => Promise.resolve())
      .catch(() => this.fencedOff.push(`${resource}: ${worker}`));
  }
}

interface Worker {
  /** The fewest turns that the worker has had at any resource. */
  turns(): number;
  stop(): Promise<void>;
}

let fixture: ClusterFixture;

function startWorker(resources: Resources, instanceId: string, scoping?: MigrationOptions): Worker {
  const config = { app: 'shop', env: 'prod', instanceId, cache: false };
  const options = JSON.stringify({ endpoints: [fixture.members[0].url], config, ...scoping });
  const sdk = scoping === undefined ? releasedSdk(commit) : currentSdk;
  const child = fork(join(repositoryRoot, 'test/dist/upgrade/chapters/scope-worker.js'), [sdk, options], {
    execArgv: [],
  });
  const exited = once(child, 'exit');
  onTestFinished(() => void child.kill());
  const turns: Record<string, number> = { mutex: 0, rwlock: 0, election: 0 };
  child.on('message', (message: TurnMessage) => {
    if (message.step === 'leave') turns[message.resource] += 1;
    void resources.take(instanceId, message).then(() => child.send(message.resource, () => undefined));
  });
  return {
    turns: () => Math.min(...Object.values(turns)),
    stop: async () => {
      child.send('stop');
      expect(await exited).toEqual([0, null]);
    },
  };
}

/** Waits until every worker has had further turns at every resource. */
async function contend(workers: readonly Worker[]): Promise<void> {
  const before = workers.map((worker) => worker.turns());
  const fewest = (): number => Math.min(...workers.map((worker, at) => worker.turns() - before[at]));
  await expect.poll(fewest, patience).toBeGreaterThanOrEqual(turnsPerStep);
}

export function scopeMigration(): void {
  describe('its workers', () => {
    beforeAll(async () => {
      fixture = await ClusterFixture.start(1, {}, 'conclave', releasedProgram(commit));
    });
    afterAll(() => fixture.end());

    it('move to the app scope in two rolling deployments, with one holder at a time and none fenced off', async () => {
      const resources = new Resources();
      const workers = [0, 1, 2].map((at) => startWorker(resources, `released-${at}`));
      await contend(workers);
      const deployments = {
        first: { scope: 'app', migrateFrom: 'global' },
        second: { scope: 'app' },
      } as const;
      for (const [name, scoping] of Object.entries(deployments))
        for (const [at, replaced] of [...workers].entries()) {
          workers[at] = startWorker(resources, `${name}-${at}`, scoping);
          await contend([...workers, replaced]);
          await replaced.stop();
        }
      const { kv } = fixture.client();
      for (const prefix of ['locks/', 'rwlocks/', 'elections/'])
        expect((await kv.range(prefix, { prefix: true })).entries).toEqual([]);
      // The previous release's center reads the reports that list scope and lock leases.
      const listed = async () =>
        (await centerOf(fixture.members[0]).instances('prod', 'shop')).map(({ instance }) => instance);
      await expect.poll(listed, patience).toEqual(['second-0', 'second-1', 'second-2']);
      await Promise.all(workers.map((worker) => worker.stop()));
      expect([resources.overlaps, resources.fencedOff]).toEqual([[], []]);
    });

    it('are served in order with multi-locks and semaphores, and never next to them', async () => {
      const old = connect(fixture.members[0], loadReleasedSdk(commit));
      const { locks } = fixture.client();
      const semaphore = locks.semaphore('b', { limit: 5 });
      const callers = [
        old.locks.mutex('a'),
        locks.mutex(['b', 'a']),
        semaphore,
        old.locks.mutex('b'),
        semaphore,
        locks.mutex(['a', 'b']),
      ];
      const both = locks.mutex(['a', 'b']);
      const first = await both.acquire();
      const steps: number[] = [];
      const turns: Promise<void>[] = [];
      for (const [at, lock] of callers.entries()) {
        turns.push(
          lock.run(async (held) => {
            steps.push(at);
            await held.verify();
            steps.push(at);
          }),
        );
        await expect.poll(() => both.queue(), patience).toHaveLength(at + 2);
      }
      expect(steps).toEqual([]);
      await first.release();
      await Promise.all(turns);
      expect(steps).toEqual(callers.flatMap((_, at) => [at, at]));
    });

    it('hold a lock together with a scoped worker when the first deployment is skipped', async () => {
      const resources = new Resources();
      const workers = [
        startWorker(resources, 'released'),
        startWorker(resources, 'scoped', { scope: 'app' }),
      ];
      const fewest = (): number => Math.min(resources.overlaps.length, resources.fencedOff.length);
      await expect.poll(fewest, patience).toBeGreaterThan(0);
      await Promise.all(workers.map((worker) => worker.stop()));
    });
  });
}
