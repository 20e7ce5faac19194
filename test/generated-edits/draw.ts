import { createHash } from 'node:crypto';

/** The random choices of one seed. */
export class Draw {
  private count = 0;

  constructor(private readonly seed: number) {}

  below(limit: number): number {
    return (
      createHash('md5')
        .update(`${this.seed} ${this.count++}`)
        .digest()
        .readUInt32BE() % limit
    );
  }

  chance(percent: number): boolean {
    return this.below(100) < percent;
  }

  pick<T>(...choices: readonly T[]): T {
    return choices[this.below(choices.length)]!;
  }
}
