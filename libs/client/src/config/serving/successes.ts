import { type PassedChecks } from '@conclave/config-model';

/** Counts the handlers, resources, jobs and starts that have succeeded with the same values, each of them once. */
export class Successes {
  counts: PassedChecks = {};
  private readonly counted = new WeakSet<object>();

  get isEmpty(): boolean {
    return Object.keys(this.counts).length === 0;
  }

  add(kind: keyof PassedChecks, subject: object): void {
    if (this.counted.has(subject)) return;
    this.counted.add(subject);
    this.counts = { ...this.counts, [kind]: (this.counts[kind] ?? 0) + 1 };
  }
}
