import { createMemoryPipePair, nodeRuntime, type Pipe, type Runtime } from '@conclave/grpc';
import { ManualClock } from '../../engine/platform/manual-clock.js';
import { type TestMember } from './test-member.js';

interface Connection {
  readonly caller: Pipe;
  readonly receiver: Pipe;
  isOpen: boolean;
}

/** An in-memory network with a manual clock. New connections can be slow, while established ones are fast. */
export class SlowNetwork {
  readonly clock = new ManualClock();
  readonly members: TestMember[] = [];
  /** How long the first bytes of a new connection take. At a port without a member, they never arrive. */
  handshakeMs = (): number => 0;
  private readonly connections: Connection[] = [];
  /** The timers that have expired during a stall. */
  private overdue: (() => void)[] | undefined;

  readonly runtime: Runtime = {
    ...nodeRuntime,
    now: () => this.clock.now(),
    after: (delayMs, callback) =>
      this.clock.after(delayMs, () =>
        this.overdue === undefined ? callback() : this.overdue.push(callback),
      ),
    defer: (callback) => this.clock.defer(callback),
    random: () => 0,
    connect: ({ port }) => this.connect(port),
  };

  /** The connections that their callers have not closed. */
  get openConnections(): number {
    return this.connections.filter(({ isOpen }) => isOpen).length;
  }

  /** Holds back all bytes of the current connections. Returns the function that delivers them. */
  hold(): () => void {
    const pipes = this.connections.flatMap(({ caller, receiver }) => [caller, receiver]);
    for (const pipe of pipes) pipe.pause();
    return () => pipes.forEach((pipe) => pipe.resume());
  }

  /** Blocks the event loop of every member. Their timers then fire late. */
  stall(durationMs: number): void {
    const overdue: (() => void)[] = [];
    this.overdue = overdue;
    this.clock.advance(durationMs);
    this.overdue = undefined;
    for (const callback of overdue) callback();
  }

  private connect(port: number | undefined): Pipe {
    const [caller, receiver] = createMemoryPipePair(this.runtime);
    const connection = { caller, receiver, isOpen: true };
    this.connections.push(connection);
    for (const method of ['end', 'destroy'] as const) {
      const close = caller[method].bind(caller);
      caller[method] = () => {
        connection.isOpen = false;
        close();
      };
    }
    caller.pause();
    receiver.pause();
    this.members.find((member) => member.port === port)?.transport.serve(receiver, new Uint8Array(0));
    this.clock.after(this.handshakeMs(), () => {
      caller.resume();
      receiver.resume();
    });
    return caller;
  }
}
