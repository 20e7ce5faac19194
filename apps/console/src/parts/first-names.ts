import { type Say } from '../texts/texts.js';

const namedMax = 3;

/** Formats `a, b, c, and 9 more`. */
export function firstNames(say: Say, names: readonly string[], total = names.length): string {
  const shown = names.slice(0, namedMax);
  const more = total > shown.length && say('andMore', { count: total - shown.length });
  return [shown.join(say('listSeparator')), more].filter(Boolean).join(say('comma'));
}
