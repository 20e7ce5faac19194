import {
  type ChangedSetting,
  type ChangedValue,
  changedSettings,
  type DiffLine,
  lineDiff,
  type NamespaceState,
} from '@conclave/center-api';
import { type ConfigValue } from '@conclave/config-model';
import { visible } from '../table.js';

const signs = { added: '+', removed: '-', unchanged: ' ' } as const;

/**
 * Formats each change as a line: `~ retry.max  3 → 5  (Ann)`. Lists and long values get a line diff below it.
 *
 * @param linesMax limits each line diff, for commands that only confirm a change. They also cut long lines.
 */
export function changeLines(changes: readonly ChangedValue[], linesMax = 20): readonly string[] {
  return changes.flatMap((change) => {
    const { path, before, after, isSecret, by } = change;
    const who = by === undefined ? '' : `  (${visible(by.name)})`;
    if (isSecret === true) return [`  ~ ${pathName(path)}  secret changed${who}`];
    const head = `  ${before === undefined ? '+' : after === undefined ? '-' : '~'} ${pathName(path)}`;
    const lines = lineDiff(change);
    if (lines !== undefined) return [head + who, ...diffLines(lines, linesMax)];
    const values = [before, after].filter((value) => value !== undefined);
    return [`${head}  ${values.map(shown).join(' → ')}${who}`];
  });
}

function diffLines(lines: readonly DiffLine[], linesMax: number): readonly string[] {
  const cut = (text: string): string =>
    linesMax < Infinity && text.length > 200 ? `${text.slice(0, 199)}…` : text;
  const texts = lines
    .slice(0, linesMax)
    .map((line) =>
      line.kind === 'skipped'
        ? `… ${counted(line.count, 'unchanged line')}`
        : `${signs[line.kind]} ${visible(cut(line.text))}`,
    );
  if (lines.length > linesMax) texts.push(`… ${counted(lines.length - linesMax, 'more line')}`);
  return texts.map((text) => `      ${text}`);
}

export function pathName(path: string): string {
  return visible(path) || '(text)';
}

/** Formats each changed setting of a draft as a line: `~ extends  none → base/defaults`. */
export function settingLines(state: NamespaceState): readonly string[] {
  return changedSettingLines(changedSettings(state));
}

export function changedSettingLines(settings: readonly ChangedSetting[] = []): readonly string[] {
  return settings.map(
    ({ setting, before, after }) =>
      `  ~ ${setting}  ${visible(before) || 'none'} → ${visible(after) || 'none'}`,
  );
}

function shown(value: ConfigValue): string {
  return visible(JSON.stringify(value));
}

export function counted(count: number, what: string): string {
  return `${count} ${what}${count === 1 ? '' : 's'}`;
}
