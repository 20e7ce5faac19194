import { type Random } from '../../../apps/server/src/engine/platform/random.js';

/**
 * The random source of a process. Its first 64-bit number identifies the proposals of the process, and
 * `onBoot` gets it. A forced recovery draws one for its own entries before that, so numbers are reported for as
 * long as `isRecovering` returns true.
 */
export function watchBoot(
  random: Random,
  onBoot: (boot: bigint) => void,
  isRecovering: () => boolean,
): Random {
  let isFirst = true;
  return {
    below: (bound) => random.below(bound),
    uint64: () => {
      const value = random.uint64();
      if (isFirst || isRecovering()) onBoot(value);
      isFirst = false;
      return value;
    },
  };
}
