/** File systems allow 255 bytes. The rest is for an extension and the suffix of a temporary file. */
const nameBytesMax = 240;
/** Separators, characters that Windows forbids, and characters that a terminal does not show as text. */
const unsafeCharacter = /[%/\\:*?"<>|\p{Cc}\p{Cf}\p{Zl}\p{Zp}]|^[.# ]|[.~ ]$/gu;
const windowsDevice = /^(?:con|prn|aux|nul|com\d|lpt\d)(?:\.|$)/i;
const ignoredName = /^\.|^#.*#$|~$|\.(?:swp|swx|tmp|bak|orig)$|^(?:4913|__MACOSX|Thumbs\.db|node_modules)$/;
/** Precedes the hash in a shortened name. No encoded name contains it. */
const shortenedMark = '%~';

/** True for hidden files and folders, and for those that editors, file managers and npm create. */
export function isIgnoredName(name: string): boolean {
  return ignoredName.test(name);
}

/** Encodes a name as one path segment that is safe on Linux, macOS and Windows. Most names do not change. */
export function encodeFileName(name: string, extension = ''): string {
  const encoded = name.replace(unsafeCharacter, percentEncoded);
  const isSafe =
    !windowsDevice.test(name) && !isIgnoredName(encoded + extension) && name === name.normalize();
  return isSafe ? shortened(encoded) + extension : escapeFileName(name, extension);
}

/** Encodes every byte, so that different names stay different on a case-insensitive file system. */
export function escapeFileName(name: string, extension = ''): string {
  return shortened(percentEncoded(name)) + extension;
}

/** Reverses both encodings. Undefined for a shortened name, which only the manifest has in full. */
export function decodeFileName(segment: string): string | undefined {
  if (segment.includes(shortenedMark)) return undefined;
  // macOS may store accented letters decomposed.
  const composed = segment.normalize();
  try {
    return decodeURIComponent(composed);
  } catch {
    // A user's own file name, such as `100%`.
    return composed;
  }
}

function percentEncoded(text: string): string {
  const escape = (byte: number): string => `%${byte.toString(16).toUpperCase().padStart(2, '0')}`;
  return Array.from(new TextEncoder().encode(text), escape).join('');
}

function shortened(segment: string): string {
  const bytes = new TextEncoder().encode(segment);
  if (bytes.length <= nameBytesMax) return segment;
  // FNV-1a. Browsers offer no hash function to pages that are served over plain HTTP.
  let hash = 0xcbf29ce484222325n;
  for (const byte of bytes) hash = BigInt.asUintN(64, (hash ^ BigInt(byte)) * 0x100000001b3n);
  return [...segment].slice(0, 48).join('') + shortenedMark + hash.toString(16);
}
