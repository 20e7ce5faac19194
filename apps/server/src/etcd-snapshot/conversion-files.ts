import { type Buffer } from 'node:buffer';
import { createHash } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { mkdtemp, rename, rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { syncDirectory } from '../restore/restore-target.js';
import { type Progress } from '../restore/saved-snapshot.js';

export interface ConversionOptions {
  readonly progress?: Progress | undefined;
  /** Accept an etcd database without a checksum, as found in a data directory. */
  readonly skipHashCheck?: boolean | undefined;
}

export interface ConversionResult {
  readonly revision: number;
  readonly keys: number;
}

/**
 * Lets `write` create the file `result`, and renames it to `output` when it is complete. `folder` is a private
 * directory for intermediate files. It is next to the output, because a temporary directory may be in memory.
 */
export async function writeAtomically<T>(
  output: string,
  write: (result: string, folder: string) => Promise<T>,
): Promise<T> {
  const folder = await mkdtemp(`${output}.partial-`);
  try {
    const result = join(folder, 'result');
    const summary = await write(result, folder);
    await rename(result, output);
    await syncDirectory(dirname(output));
    return summary;
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}

/** The SHA-256 of the first `bytes` of a file. */
export async function digestOf(
  path: string,
  bytes: number,
  step: string,
  progress?: Progress,
): Promise<Buffer> {
  const digest = createHash('sha256');
  let done = 0;
  for await (const part of createReadStream(path, { end: bytes - 1, highWaterMark: 1 << 20 })) {
    digest.update(part as Buffer);
    progress?.(step, (done += (part as Buffer).length), bytes);
  }
  return digest.digest();
}
