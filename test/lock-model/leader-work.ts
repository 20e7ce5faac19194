import { type Leadership, LeadershipLostError } from '@conclave/client';
import { type Observable } from 'rxjs';
import { type Application } from './application.js';
import { type Hold } from './holds.js';
import { ApplicationError } from './world.js';

export interface Term {
  readonly title: string;
  readonly election: string;
  readonly ttlMs: number;
  /** The `drain` of the call that has campaigned. */
  readonly drainMs: number | undefined;
  /** Present for a participation. */
  readonly eligible$?: Observable<boolean> | undefined;
  /** True when the SDK itself calls the function, as `runAsLeader` does. */
  readonly isOwnFunction: boolean;
}

/** What a leader does in one leadership. */
export class LeaderWork {
  private readonly hold: Hold;
  private drainMs: number | undefined;

  constructor(
    private readonly application: Application,
    private readonly leadership: Leadership,
    private readonly term: Term,
  ) {
    const { world } = application;
    const access = { names: [term.election], kind: 'exclusive' } as const;
    this.hold = application.adopt(world.granted(term.title, access, leadership, term.ttlMs), 'leadership');
    this.drainMs = term.drainMs;
    leadership.stopping.addEventListener('abort', () => this.onStopping());
    // This is the only case in which a default time ends a key under running work.
    term.eligible$?.subscribe((isEligible) => {
      if (!isEligible && leadership.isHeld()) this.hold.limitTo(world.now + (term.drainMs ?? 5_000));
    });
  }

  private onStopping(): void {
    const { world } = this.application;
    if (this.leadership.stopping.reason instanceof LeadershipLostError)
      return world.note(`${this.term.title} is lost`);
    world.note(`${this.term.title} drains`);
    this.hold.limitTo(world.now + (this.drainMs ?? Infinity));
  }

  /** Works until `stopping` aborts or it has taken `steps`, and then takes last steps. */
  run(steps: number): Promise<void> {
    const { application, leadership, hold } = this;
    const { world } = application;
    return application.work(hold, async () => {
      // The caller passes this work to `waitUntil` first.
      await Promise.resolve();
      for (let step = 0; step < steps && !leadership.stopping.aborted; step += 1) {
        if (!world.isCalm) await this.step();
        else await world.sleep(2_000);
      }
      if (world.isCalm) return;
      if (world.draw.chance(0.3)) await application.ignoreSignals(hold);
      if (world.isCalm) return;
      if (world.draw.chance(0.6)) await application.step(hold);
      if (world.draw.chance(0.4)) this.inBackground();
      if (world.draw.chance(0.05)) throw new ApplicationError('planted');
    });
  }

  private async step(): Promise<void> {
    const { application, hold, term } = this;
    const { draw } = application.world;
    if (draw.chance(0.1)) this.inBackground();
    if (draw.chance(0.01)) application.closeInHandler();
    if (draw.chance(0.02))
      await (term.isOwnFunction ? application.closeInFunction(hold) : application.close(hold.title));
    else if (draw.chance(0.06)) await this.resign();
    else await application.step(hold);
  }

  private inBackground(): void {
    const { application, leadership, hold } = this;
    application.world.note(`${this.term.title} calls waitUntil`);
    leadership.waitUntil(application.work(hold, () => application.step(hold)));
  }

  private async resign(): Promise<void> {
    const { application, leadership, hold, term } = this;
    const { world } = application;
    const options = {
      drain: world.draw.pick([undefined, 0, 8_000]),
      to: world.draw.pick([undefined, 'p0', 'p1']),
    };
    const title = world.begin(`${term.title} resign`, options);
    this.drainMs = options.drain ?? term.drainMs;
    hold.limitTo(world.now + (options.drain ?? Infinity));
    const [began, isAlone] = [world.runningMs, hold.working === 1];
    const resigned = world.track(title, leadership.resign(options));
    // The SDK cannot know that a call comes from the work of `waitUntil`, which would then wait for itself.
    if (!term.isOwnFunction) return;
    await resigned;
    if (isAlone && world.runningMs > began + 1) world.fail('own call', `${title} has waited for its caller`);
  }
}
