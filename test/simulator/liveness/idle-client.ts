import { type ConclaveClient, type DistributedMutex, isConclaveError } from '@conclave/client';
import { BehaviorSubject } from 'rxjs';
import { WorkerProcess } from '../workers/worker-process.js';
import { machineOf } from '../workers/worker-trouble.js';
import { type WorkforceParts } from '../workers/workforce.js';
import { clientUrlOf } from '../world/identity.js';
import { type Member } from '../world/member.js';

export const newsElection = '/liveness/news';
export const leaseOptions = { ttl: 10_000, raw: true } as const;

/**
 * An SDK client that begins at a chosen member, and then only waits: for events, and for its turn in a queue. No
 * request of its own can time out and reveal that its member is sick.
 */
export class IdleClient {
  readonly client: ConclaveClient;
  readonly queue: DistributedMutex;
  /** The last value that it has observed. */
  news: string | undefined;
  turns = 0;
  isLockHeld: () => boolean = () => false;
  private readonly endpoints: BehaviorSubject<readonly string[]>;

  constructor(
    private readonly parts: WorkforceParts,
    readonly number: number,
    home: Member,
  ) {
    this.endpoints = new BehaviorSubject<readonly string[]>([clientUrlOf(home.number)]);
    const machine = machineOf(parts, number);
    machine.path.isCalm = true;
    this.client = new WorkerProcess({ ...parts, endpoints: this.endpoints }, machine, 1).client;
    this.queue = this.client.locks.mutex('/liveness/queue', leaseOptions);
  }

  /** Takes a lock of its own, starts to observe, and learns of the other members. */
  async start(): Promise<void> {
    const { client, parts } = this;
    const held = await client.locks.mutex(`/liveness/held-${this.number}`, leaseOptions).acquire();
    this.isLockHeld = () => held.isHeld();
    client.elections
      .election(newsElection, leaseOptions)
      .observe()
      .subscribe({
        next: (leader) => (this.news = leader?.text),
        error: (error: unknown) => {
          if (!isConclaveError(error) || error.code !== 'closed') parts.schedule.fail(error);
        },
      });
    this.endpoints.next(parts.members.map(({ number }) => clientUrlOf(number)));
  }

  async takeTurn(): Promise<void> {
    const held = await this.queue.acquire({ wait: 'forever' });
    await held.release();
    this.turns++;
  }
}
