import {
  type ChangedValue,
  changedSettings,
  type ExtendsChange,
  type NamespaceState,
} from '@conclave/center-api';
import { type ConfigValue, parseRef, refText } from '@conclave/config-model';
import { visible } from '../table.js';

const longestValue = 60;

/** Formats each change as a line: `~ retry.max  3 → 5  (Ann)`. */
export function changeLines(changes: readonly ChangedValue[]): readonly string[] {
  return changes.map(({ path, before, after, isSecret, by }) => {
    const name = visible(path) || '(text)';
    const who = by === undefined ? '' : `  (${visible(by.name)})`;
    if (isSecret === true) return `  ~ ${name}  secret changed${who}`;
    if (before === undefined) return `  + ${name}  ${shown(after)}${who}`;
    if (after === undefined) return `  - ${name}  ${shown(before)}${who}`;
    return `  ~ ${name}  ${shown(before)} → ${shown(after)}${who}`;
  });
}

/** Formats each changed setting of a draft as a line: `~ extends  none → base/defaults`. */
export function settingLines(state: NamespaceState): readonly string[] {
  return changedSettings(state).map(
    ({ setting, before, after }) => `  ~ ${setting}  ${before || 'none'} → ${after || 'none'}`,
  );
}

export function extendsLines({
  extendsChange,
}: {
  readonly extendsChange?: ExtendsChange;
}): readonly string[] {
  const list = (refs: readonly string[]): string =>
    visible(refs.map(parseRef).map(refText).join(', ')) || 'none';
  return extendsChange ? [`  ~ extends  ${list(extendsChange.before)} → ${list(extendsChange.after)}`] : [];
}

function shown(value: ConfigValue | undefined): string {
  const text = visible(JSON.stringify(value ?? null));
  return text.length > longestValue ? `${text.slice(0, longestValue - 1)}…` : text;
}

export function counted(count: number, what: string): string {
  return `${count} ${what}${count === 1 ? '' : 's'}`;
}
