import { type PassedChecks } from '@conclave/config-model';

/** Counts the handlers, resources, jobs and starts that have succeeded with the same values, each of them once. */
export class Successes {
  counts: PassedChecks = {};
  /** Created on first use, because every release replaces this object. */
  private counted: WeakSet<object> | undefined;

  get isEmpty(): boolean {
    return Object.keys(this.counts).length === 0;
  }

  add(kind: keyof PassedChecks, subject: object): void {
    this.counted ??= new WeakSet();
    if (this.counted.has(subject)) return;
    this.counted.add(subject);
    this.counts = { ...this.counts, [kind]: (this.counts[kind] ?? 0) + 1 };
  }
}
