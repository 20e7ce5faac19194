import { type TransportError, type TransportObserver, type TransportStream } from '@conclave/client';
import { etcdserverpb } from '@conclave/protocol';
import { type RequestStream, type ResponseStream } from '../../../apps/server/src/engine/requests/method.js';
import { requestContext } from '../clients/connection.js';
import { type Member } from '../world/member.js';
import { type Renewal } from './sdk-leases.js';
import { refused, statusOf } from './transport-errors.js';
import { type ProcessParts } from './worker-process.js';

/** The time between two messages of one direction, which keeps them in order. */
const gapMs = 0.001;

const keepAlivePath = '/etcdserverpb.Lease/LeaseKeepAlive';

/**
 * A stream of the production client to one simulated member. The messages of each direction stay in order.
 *
 * Invariant: after `isOver` the client receives nothing more.
 */
export class MemberStream implements TransportStream {
  private requests: RequestStream | undefined;
  /** Identifies the process of the member that the stream is connected to. */
  private readonly generation: number | undefined;
  private isKeepAlive = false;
  private isOver = false;
  private sentUntil = 0;
  private heardUntil = 0;
  /** Renewals without an answer, oldest first. */
  private readonly renewals: Renewal[] = [];

  constructor(
    private readonly parts: ProcessParts,
    private readonly member: Member | undefined,
    private readonly requireLeader: boolean,
    private readonly observer: TransportObserver,
  ) {
    this.generation = member?.generation;
  }

  /** Refuses the stream. The client learns that later, as the contract of a transport requires. */
  refuse(): void {
    this.hear('is refused', () => this.fail(refused()));
  }

  open(path: string): void {
    this.isKeepAlive = path === keepAlivePath;
    const method = this.member?.engine?.methods.get(path);
    if (method?.kind !== 'stream') throw new Error(`${path} is no stream`);
    const responses: ResponseStream = {
      onDrain: undefined,
      send: (message) => {
        const bytes = message.slice();
        this.hear('hears', () => this.received(bytes));
        return true;
      },
      end: (error) =>
        this.hear('hears the end', () => this.fail(error === undefined ? undefined : statusOf(error))),
    };
    this.enter(`opens ${path}`, () => {
      const context = { ...requestContext(), requireLeader: this.requireLeader };
      this.requests = method.open(context, responses);
    });
  }

  send(message: Uint8Array): void {
    const { schedule, oracle, leases } = this.parts;
    if (!this.isKeepAlive) return this.enter('sends', () => this.requests?.message(message));
    const { ID: id } = etcdserverpb.LeaseKeepAliveRequest.decode(message);
    this.renewals.push({ id, sentAt: schedule.now, floor: oracle.floor });
    this.enter(`renews ${id}`, () => {
      leases.arrives(id);
      this.requests?.message(message);
    });
  }

  cancel(): void {
    if (this.isOver) return;
    this.isOver = true;
    this.cancelAtMember();
  }

  /** The member also cancels a stream when its connection closes. */
  cancelAtMember(): void {
    this.enter('cancels', () => this.requests?.cancel());
  }

  /** Ends the stream for the client. */
  fail(error: TransportError | undefined): void {
    if (this.isOver) return;
    this.isOver = true;
    this.observer.end(error);
  }

  private received(bytes: Uint8Array): void {
    if (this.isOver) return;
    if (this.isKeepAlive) {
      const { ID, TTL } = etcdserverpb.LeaseKeepAliveResponse.decode(bytes);
      // All leases of a client are renewed on one stream, so the answer is matched by the id.
      const at = this.renewals.findIndex(({ id }) => id === ID);
      for (const renewal of at < 0 ? [] : this.renewals.splice(at, 1))
        this.parts.leases.renewed(renewal, TTL);
    }
    this.observer.message(bytes);
  }

  /** Sends something to the member. It arrives unless the member dies before. */
  private enter(what: string, run: () => void): void {
    const { path, number } = this.parts;
    const { member, generation } = this;
    this.sentUntil = path.arrival(this.sentUntil + gapMs);
    path.at(this.sentUntil, `worker ${number} ${what} at m${member?.number ?? 0}`, () => {
      if (member?.generation === generation) member?.enter(run);
    });
  }

  private hear(what: string, run: () => void): void {
    const { path, number, gate } = this.parts;
    this.heardUntil = path.arrival(this.heardUntil + gapMs);
    path.at(this.heardUntil, `worker ${number} ${what} from m${this.member?.number ?? 0}`, run, gate);
  }
}
