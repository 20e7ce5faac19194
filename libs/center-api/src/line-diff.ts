import { type ConfigValue } from '@conclave/config-model';
import { diffArrays } from 'diff';

/** A line of a diff, or a run of unchanged lines that is left out. */
export type DiffLine =
  | { readonly kind: 'added' | 'removed' | 'unchanged'; readonly text: string }
  | { readonly kind: 'skipped'; readonly count: number };

/** The length of the longest value, as JSON, that is shown as `before → after`. */
const inlineLengthMax = 60;
/** Longer single lines are broken at their separators. */
const lineLengthMax = 120;
const contextLines = 2;
/** The search costs up to lines × edits steps. Limits on these, unlike a timeout, give the same result everywhere. */
const editsMax = 1_000;
const stepsMax = 20_000_000;

type Sides = readonly (ConfigValue | undefined)[];

/**
 * Compares lists by item, and long or multi-line values by line. Returns undefined for a short value.
 * If too many lines differ, everything from the first to the last difference is shown as replaced.
 */
export function lineDiff({
  before,
  after,
}: {
  readonly before?: ConfigValue | undefined;
  readonly after?: ConfigValue | undefined;
}): readonly DiffLine[] | undefined {
  const sides = [before, after];
  if (!sides.every(Array.isArray) && !sides.some(isLong)) return undefined;
  const [from = [], to = []] = linesOf(sides);
  const runs = runsOf(from, to).filter(({ lines }) => lines.length > 0);
  return runs.flatMap(({ kind, lines }, at): readonly DiffLine[] => {
    const shown = (part: readonly string[]): DiffLine[] => part.map((text) => ({ kind, text }));
    const head = at === 0 ? 0 : contextLines;
    const tail = at === runs.length - 1 ? 0 : contextLines;
    const count = lines.length - head - tail;
    if (kind !== 'unchanged' || count < 2) return shown(lines);
    return [...shown(lines.slice(0, head)), { kind: 'skipped', count }, ...shown(lines.slice(head + count))];
  });
}

function isLong(value: ConfigValue | undefined): boolean {
  if (value === undefined) return false;
  return (
    (typeof value === 'string' && value.includes('\n')) || JSON.stringify(value).length > inlineLengthMax
  );
}

/** Both sides are split by one rule, so that different values never have equal lines. */
function linesOf(sides: Sides): readonly (readonly string[])[] {
  const present = sides.filter((value) => value !== undefined);
  if (present.every((value) => typeof value === 'string')) {
    const split = splitterOf(present);
    return sides.map((value) => (typeof value === 'string' ? split(value) : []));
  }
  const areLists = present.every(Array.isArray);
  return sides.map((value) => {
    if (value === undefined) return [];
    return areLists && Array.isArray(value) ? value.flatMap(jsonLines) : prettyLines(value);
  });
}

function splitterOf(texts: readonly string[]): (text: string) => readonly string[] {
  if (!texts.some((text) => text.includes('\n'))) {
    return (text) => (texts.some(({ length }) => length > lineLengthMax) ? text.split(/(?<=[,;&])/) : [text]);
  }
  const ending = texts.some((text) => /(?<!\r)\n/.test(text)) ? '\n' : '\r\n';
  const end = texts.every((text) => text.endsWith(ending)) ? -ending.length : undefined;
  // A remaining carriage return may be the only difference, so it must be visible.
  return (text) =>
    text
      .slice(0, end)
      .split(ending)
      .map((line) => line.replaceAll('\r', '␍'));
}

function jsonLines(item: ConfigValue): readonly string[] {
  const line = JSON.stringify(item);
  return line.length > inlineLengthMax ? prettyLines(item) : [line];
}

function prettyLines(value: ConfigValue): readonly string[] {
  return JSON.stringify(value, undefined, 2).split('\n');
}

interface Run {
  readonly kind: 'added' | 'removed' | 'unchanged';
  readonly lines: readonly string[];
}

function runsOf(from: readonly string[], to: readonly string[]): readonly Run[] {
  const shorter = Math.min(from.length, to.length);
  let head = 0;
  while (head < shorter && from[head] === to[head]) head += 1;
  let tail = 0;
  while (head + tail < shorter && from.at(-1 - tail) === to.at(-1 - tail)) tail += 1;
  const removed = from.slice(head, from.length - tail);
  const added = to.slice(head, to.length - tail);
  const maxEditLength = Math.min(editsMax, Math.floor(stepsMax / (removed.length + added.length)));
  const middle = diffArrays(removed, added, { maxEditLength })?.map((part): Run => ({
    kind: part.added ? 'added' : part.removed ? 'removed' : 'unchanged',
    lines: part.value,
  }));
  const replaced: readonly Run[] = [
    { kind: 'removed', lines: removed },
    { kind: 'added', lines: added },
  ];
  return [
    { kind: 'unchanged', lines: from.slice(0, head) },
    ...(middle ?? replaced),
    { kind: 'unchanged', lines: from.slice(from.length - tail) },
  ];
}
