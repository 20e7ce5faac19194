import { type Clock, type Timer } from '../engine/platform/clock.js';

export const beatIntervalMs = 1_000;
/** Long enough for a center that is busy with a large document or index. */
export const missedBeatsMax = 30;
/** After this many, the metrics show the center as down, long before it is killed. */
const responsiveBeatsMax = 5;
/** The only limit of a start. Loading modules blocks the event loop, and a start can also wait forever while that responds. */
export const startBeatsMax = 120;

export interface HeartbeatOptions {
  readonly clock: Pick<Clock, 'after'>;
  readonly ping: () => void;
  /** Called at most once, after which the heartbeat has stopped. */
  readonly onUnresponsive: (reason: string) => void;
}

/**
 * Detects a config center process that hangs. It counts beats and never reads the time. Each beat schedules the
 * next one, so a pause of the member or the machine costs one beat, however long it lasts.
 */
export class CenterHeartbeat {
  private missedBeats = 0;
  /** Undefined once the center is ready. */
  private startBeats: number | undefined = 0;
  private timer: Timer;

  constructor(private readonly options: HeartbeatOptions) {
    this.timer = options.clock.after(beatIntervalMs, () => this.beat());
  }

  get isResponsive(): boolean {
    return this.missedBeats <= responsiveBeatsMax;
  }

  responded(): void {
    this.missedBeats = 0;
  }

  becameReady(): void {
    this.startBeats = undefined;
  }

  stop(): void {
    this.timer.cancel();
  }

  private beat(): void {
    const { clock, ping, onUnresponsive } = this.options;
    if (this.startBeats === undefined && this.missedBeats >= missedBeatsMax)
      return onUnresponsive(`no response to ${missedBeatsMax} heartbeats`);
    if (this.startBeats === startBeatsMax)
      return onUnresponsive(`not ready after ${startBeatsMax} heartbeats`);
    this.missedBeats++;
    if (this.startBeats !== undefined) this.startBeats++;
    this.timer = clock.after(beatIntervalMs, () => this.beat());
    ping();
  }
}
