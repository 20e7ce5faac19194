import { type ConfigValue } from '@conclave/config-model';
import { passwordsIn } from './connection-string.js';

/** A converted value can be any object, such as an agent that refers to its sockets. */
const depthMax = 6;

/** The strings in a value, and the passwords of those that are connection strings. */
export function credentialsIn(value: unknown): ReadonlySet<string> {
  return new Set(textsIn(value, depthMax, new Set()).flatMap((text) => [text, ...passwordsIn(text)]));
}

/** In a list, only the items that have changed count, because the others can be host names. */
export function replacedCredentials(
  before: ConfigValue | undefined,
  after: ConfigValue | undefined,
): readonly string[] {
  if (typeof before !== 'object' || before === null)
    return before === after ? [] : [...credentialsIn(before)];
  const members = (typeof after === 'object' ? (after ?? {}) : {}) as Readonly<Record<string, ConfigValue>>;
  return Object.entries(before).flatMap(([key, member]) =>
    replacedCredentials(member as ConfigValue, members[key]),
  );
}

export function holdsAny(value: unknown, credentials: readonly string[]): boolean {
  const held = credentialsIn(value);
  return credentials.some((each) => held.has(each));
}

function textsIn(value: unknown, depth: number, seen: Set<object>): readonly string[] {
  if (typeof value === 'string') return value === '' ? [] : [value];
  if (typeof value === 'number' || value instanceof URL) return [String(value)];
  if (typeof value !== 'object' || value === null || ArrayBuffer.isView(value)) return [];
  if (depth === 0 || seen.has(value)) return [];
  seen.add(value);
  // A getter is the application's code, which a report must not run.
  const members: readonly unknown[] =
    value instanceof Set || value instanceof Map
      ? [...value.values()]
      : Object.values(Object.getOwnPropertyDescriptors(value)).flatMap((each): unknown[] =>
          each.enumerable === true ? [each.value] : [],
        );
  return members.flatMap((member) => textsIn(member, depth - 1, seen));
}
