import { getHeapSpaceStatistics, setFlagsFromString } from 'node:v8';

/** How many percent the old generation may grow beyond its live data before it is collected. */
const growthPercent = 60;
/**
 * It may grow by so many bytes while large values are put. V8 counts buffers as growth, and frees young ones only when
 * they reach 32 MiB. With less room it marks the whole heap many times a second.
 */
const roomForBuffers = 48 * 2 ** 20;
/** Its room at other times. Small puts would fill more room with dead keys. */
const usualRoom = 12 * 2 ** 20;
const largeValueBytes = 2_048;
const adjustEveryMs = 1_000;

/** A member's puts since its start. */
export interface PutTotals {
  readonly puts: number;
  readonly bytes: number;
}

/** The V8 release of Node.js 26. V8 prints an error for an unknown flag, so later releases keep their default. */
const knownRelease = '14.';

/**
 * The flags for an old generation of this size. They limit the garbage in proportion to the live data. By default V8
 * lets the old generation grow up to four times, which is mostly waste, because the data of a member are outside of the
 * heap.
 *
 * No object begins its life in the old generation. V8 would decide so for proposals after one slow sync, and each dead
 * one would then keep its whole call alive.
 */
export function heapFlags(
  oldBytes: number,
  bytesPerPut: number,
  release: string = process.versions.v8,
): string[] {
  if (!release.startsWith(knownRelease)) return [];
  const room = bytesPerPut >= largeValueBytes ? roomForBuffers : usualRoom;
  const percent = Math.max(growthPercent, Math.round((100 * room) / oldBytes));
  return [`--heap-growing-percent=${percent}`, '--no-allocation-site-pretenuring'];
}

/** Sets the flags, and keeps them in step with the heap. Recovery fills the heap fast, so it has those of a large one. */
export function boundHeapGrowth(totals: () => PutTotals): void {
  let before = totals();
  let bytesPerPut = 0;
  const adjust = (oldBytes: number): void => {
    const now = totals();
    if (now.puts > before.puts) bytesPerPut = (now.bytes - before.bytes) / (now.puts - before.puts);
    before = now;
    for (const flag of heapFlags(oldBytes, bytesPerPut)) setFlagsFromString(flag);
  };
  adjust(Infinity);
  setInterval(() => adjust(oldGenerationBytes()), adjustEveryMs).unref();
}

function oldGenerationBytes(): number {
  const spaces = getHeapSpaceStatistics().filter(({ space_name: name }) => !name.startsWith('new_'));
  return spaces.reduce((sum, space) => sum + space.space_used_size, 0);
}
