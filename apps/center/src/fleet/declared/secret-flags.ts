import { encodeSegment } from '@conclave/config-model';

/** Only the center writes below this prefix, so an instance cannot remove a flag. */
export const secretFlagsRoot = '/conclave/declared/';

/** Bounds the stored row. Further flags count only while a retained build has them. */
const storedLengthMax = 128 * 1024;

export function secretFlagsKey(env: string, app: string): string {
  return `${secretFlagsRoot}${encodeSegment(env, 'env')}/${encodeSegment(app, 'app')}/_secrets`;
}

/** Earlier flags come first, so a flood of new ones cannot displace them. */
export function encodeFlags(flags: readonly (readonly [namespace: string, path: string])[]): string {
  let length = 0;
  const secrets = flags.filter((flag) => (length += JSON.stringify(flag).length + 1) <= storedLengthMax);
  return JSON.stringify({ version: 1, secrets });
}

/** An unreadable row counts as empty, so that pages still load and the retained builds rebuild it. */
export function decodeFlags(
  text: string | undefined,
): readonly (readonly [namespace: string, path: string])[] {
  if (text === undefined) return [];
  try {
    const { secrets } = JSON.parse(text) as { secrets: readonly (readonly [unknown, unknown])[] };
    return secrets.map(([namespace, path]) => [String(namespace), String(path)]);
  } catch {
    return [];
  }
}
