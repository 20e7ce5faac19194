import { type WorkforceParts } from './workforce.js';

/** Freezes all members for longer than the workers' TTL, and then restarts them, which restarts every TTL. */
export class StoreOutages {
  private outages = 0;
  private isOver = false;

  constructor(private readonly parts: WorkforceParts) {}

  start(): void {
    const { fate, schedule, profile, members } = this.parts;
    if (profile.outageEveryMs === undefined) return;
    const draw = fate.draw('outage of the store', 0, ++this.outages);
    schedule.after(profile.outageEveryMs * (0.5 + draw.next()), 'an outage begins', () => {
      if (this.isOver) return;
      for (const member of members) member.stop();
      schedule.after(profile.ttl + draw.below(1_000), 'the outage ends', () => {
        if (this.isOver) return;
        for (const member of members) member.crash('kill');
        this.start();
      });
    });
  }

  stop(): void {
    this.isOver = true;
    if (this.outages > 0) for (const member of this.parts.members) member.resume();
  }
}
