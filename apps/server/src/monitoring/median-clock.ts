import { type GrpcServer } from '@conclave/grpc';
import { type ClusterTime, clusterTimePath } from '@conclave/protocol';
import { type Clock } from '../engine/platform/clock.js';
import { type ClockSkew } from './clock-skew.js';

/** How long requests wait for missing measurements, and the least time between two such rounds. */
const roundMs = 500;

export interface MedianClockParts {
  readonly clock: Clock;
  readonly skew: ClockSkew;
  /** IDs are hexadecimal. */
  readonly ownId: string;
  readonly voters: () => Promise<readonly string[]>;
}

/** The median time of the voters, which one wrong clock among three cannot move. */
export class MedianClock {
  /** Called after each update at which a majority has responded. */
  onCompared: (() => void) | undefined;
  private voters: readonly string[] = [];
  private round: { readonly until: number; readonly done: Promise<void> } | undefined;

  constructor(private readonly parts: MedianClockParts) {}

  /** Needs no credentials, because the time is no secret. */
  serve(server: GrpcServer): void {
    server.register(clusterTimePath, {
      kind: 'unary',
      handle: (_, call) =>
        void this.read().then((time) => call.respond(new TextEncoder().encode(JSON.stringify(time)))),
    });
  }

  /** Never rejects. */
  async read(): Promise<ClusterTime> {
    const { skew, ownId } = this.parts;
    await this.updateVoters();
    const missing = this.voters.filter((id) => id !== ownId && skew.timeOf(id) === undefined);
    if (missing.length > 0) await this.measure(missing);
    return this.report();
  }

  async updateVoters(): Promise<void> {
    this.voters = await this.parts.voters().catch(() => this.voters);
    this.report();
  }

  private report(): ClusterTime {
    const time = this.current();
    if (time.kind !== 'pending') this.onCompared?.();
    return time;
  }

  /** How far this member is ahead of the median, or of the more distant of two. 0 while that is unknown. */
  offsetMs(): number {
    const wall = this.parts.clock.wall();
    const time = this.current(wall);
    if (time.kind !== 'median') return 0;
    return wall - (wall - time.earliest > time.latest - wall ? time.earliest : time.latest);
  }

  current(wall: number = this.parts.clock.wall()): ClusterTime {
    const { skew, ownId } = this.parts;
    const times = this.voters
      .flatMap((id) => (id === ownId ? wall : (skew.timeOf(id) ?? [])))
      .sort((a, b) => a - b);
    if (2 * times.length <= this.voters.length) return { kind: 'pending' };
    const middle = (times.length - 1) / 2;
    return {
      kind: 'median',
      earliest: Math.round(times[Math.floor(middle)]!),
      latest: Math.round(times[Math.ceil(middle)]!),
      clocks: times.length,
    };
  }

  private measure(members: readonly string[]): Promise<void> {
    const { clock, skew } = this.parts;
    if (this.round !== undefined && clock.now() < this.round.until) return this.round.done;
    const done = new Promise<void>((resolve) => {
      const timer = clock.after(roundMs, resolve);
      void Promise.all(members.map((id) => skew.measure(id))).then(() => {
        timer.cancel();
        resolve();
      });
    });
    this.round = { until: clock.now() + roundMs, done };
    return done;
  }
}
