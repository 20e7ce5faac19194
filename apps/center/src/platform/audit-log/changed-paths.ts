import { Buffer } from 'node:buffer';
import { deflateRawSync, inflateRawSync } from 'node:zlib';

/** The paths that a release changed, by `app/namespace`. */
export type ChangedPaths = ReadonlyMap<string, readonly string[]>;

const unpackedBytesMax = 32 * 1024 * 1024;
const pathLengthMax = 1_000;

/**
 * Packs paths for an audit entry. They are compressed because a release can change thousands, and the entry is
 * kept for months and read for every Overview. If they exceed `bytesMax`, the longest lists are cut.
 */
export function packPaths(paths: ChangedPaths, bytesMax: number): string {
  for (let kept = Math.max(0, ...[...paths.values()].map(({ length }) => length)); ; kept >>= 1) {
    const lists = [...paths].map(([name, all]) => [
      name,
      all.slice(0, kept).map((path) => path.slice(0, pathLengthMax)),
    ]);
    const text = Buffer.from(JSON.stringify(lists));
    if (text.length > unpackedBytesMax) continue;
    const packed = deflateRawSync(text).toString('base64');
    if (packed.length <= bytesMax || kept === 0) return packed;
  }
}

/** Returns no paths for a damaged value, so that the rest of the entry stays searchable. */
export function unpackPaths(packed: string): ChangedPaths {
  try {
    const text = inflateRawSync(Buffer.from(packed, 'base64'), { maxOutputLength: unpackedBytesMax });
    const lists = JSON.parse(text.toString()) as readonly (readonly [string, readonly unknown[]])[];
    return new Map(lists.map(([name, paths]) => [name, paths.map(String)]));
  } catch {
    return new Map();
  }
}
