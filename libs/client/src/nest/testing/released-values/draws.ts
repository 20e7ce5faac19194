import { createHash } from 'node:crypto';

/** Random choices. The same seed always gives the same ones. */
export class Draws {
  private count = 0;

  constructor(private readonly seed: number) {}

  pick<const T>(choices: readonly T[]): T {
    return choices[Math.floor(this.random() * choices.length)] as T;
  }

  chance(probability: number): boolean {
    return this.random() < probability;
  }

  private random(): number {
    return (
      createHash('sha256')
        .update(`${this.seed}:${++this.count}`)
        .digest()
        .readUInt32BE() /
      2 ** 32
    );
  }
}
