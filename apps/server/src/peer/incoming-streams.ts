import { type StreamCall } from '@conclave/grpc';
import { type MemberId } from '../engine/raft/message.js';
import { type Introduction } from './introduction.js';
import { type Lane } from './message-kinds.js';

type StreamName = Pick<Introduction, 'from' | 'lane'>;

/** The open streams of messages of other members. Invariant: a member in `callers` has at least one stream. */
export class IncomingStreams {
  private readonly callers = new Map<MemberId, Map<Lane, StreamCall>>();

  has(member: MemberId): boolean {
    return this.callers.has(member);
  }

  /** Adds a stream. Returns the one that it replaces: a member that connects again has lost its earlier connection. */
  add({ from, lane }: StreamName, call: StreamCall): StreamCall | undefined {
    const streams = this.callers.get(from) ?? new Map<Lane, StreamCall>();
    const replaced = streams.get(lane);
    this.callers.set(from, streams.set(lane, call));
    return replaced;
  }

  /** Removes a stream that has ended. Does nothing when another stream has replaced it. */
  delete({ from, lane }: StreamName, call: StreamCall): void {
    const streams = this.callers.get(from);
    if (streams?.get(lane) !== call) return;
    streams.delete(lane);
    if (streams.size === 0) this.callers.delete(from);
  }

  get members(): readonly MemberId[] {
    return [...this.callers.keys()];
  }

  /** Removes and returns the streams of a member. */
  take(member: MemberId): readonly StreamCall[] {
    const streams = [...(this.callers.get(member)?.values() ?? [])];
    this.callers.delete(member);
    return streams;
  }
}
