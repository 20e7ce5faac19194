import {
  type ChangedSetting,
  changedSettings,
  type ChangedValue,
  type DiffLine,
  type EffectGroup,
  effectGroups,
  lineDiff,
  type NamespaceState,
  type Reach,
  type ReviewedChange,
  type SecretChange,
} from '@conclave/center-api';
import { type AbortedChanges, type ConfigValue, refText } from '@conclave/config-model';
import { visible } from '../../table.js';

const signs = { added: '+', removed: '-', unchanged: ' ' } as const;

const secretTexts: Readonly<Record<SecretChange, readonly [sign: string, text: string]>> = {
  added: ['+', 'secret added'],
  changed: ['~', 'secret changed'],
  removed: ['-', 'secret removed'],
  encrypted: ['~', 'cleartext replaced by a secret'],
  decrypted: ['!', 'secret replaced by cleartext, which every viewer can read'],
  reencrypted: ['~', 'secret encrypted with a new key; same value'],
};

/**
 * Formats each change as a line: `~ retry.max  3 → 5  (Ann)`. Lists and long values get a line diff below it.
 *
 * @param linesMax limits each line diff, for commands that only confirm a change. They also cut long lines.
 */
export function changeLines(changes: readonly ChangedValue[], linesMax = 20): readonly string[] {
  return changes.flatMap((change) => {
    const { path, before, after, isSecret, secretChange = 'changed', items, by } = change;
    const who = by === undefined ? '' : `  (${visible(by.name)})`;
    if (items !== undefined)
      return changeLines(
        items.map((item) => ({ ...item, ...(by && { by }) })),
        linesMax,
      );
    if (isSecret === true) {
      const [sign, text] = secretTexts[secretChange] ?? secretTexts.changed;
      return [`  ${sign} ${pathName(path)}  ${text}${who}`];
    }
    const head = `  ${before === undefined ? '+' : after === undefined ? '-' : '~'} ${pathName(path)}`;
    const lines = lineDiff(change);
    if (lines !== undefined) return [head + who, ...diffLines(lines, linesMax)];
    const values = [before, after].filter((value) => value !== undefined);
    return [`${head}  ${values.map(shown).join(' → ')}${who}`];
  });
}

/**
 * The reach of a change, and each of its effects after inheritance once, exceptions first.
 *
 * @param changesMax limits the changes of each effect, for commands that only confirm a change.
 */
export function effectiveLines(change: ReviewedChange, changesMax = 20): readonly string[] {
  return [
    ...(change.reach === undefined ? [] : [reachLine(change.reach)]),
    ...effectGroups(change).flatMap((group) => effectLines(group, changesMax, change.documents)),
  ];
}

function reachLine({ apps, hiddenApps, instances }: Reach): string {
  const hidden = hiddenApps === 0 ? '' : `; you cannot view ${hiddenApps} of the apps`;
  return `reaches ${counted(apps, 'app')} and ${counted(instances, 'running instance')}${hidden}`;
}

function effectLines(
  group: EffectGroup,
  changesMax: number,
  documents: ReviewedChange['documents'],
): readonly string[] {
  const { kind, namespaces, changes, unchangedPaths, isPartial } = group;
  const names = namesText(namespaces.map(refText));
  const where = namespaces.length === 1 ? names : `${counted(namespaces.length, 'namespace')} (${names})`;
  const titles = {
    different: `effective values of ${where}, after inheritance`,
    unchanged: `no value changes in ${where}`,
    same: `change inherited in full by ${where}`,
  };
  const paths = (label: string, all: readonly string[]): readonly string[] =>
    all.length === 0 ? [] : [`  ${label}: ${namesText(all.map(pathName))}`];
  return [
    titles[kind],
    ...changeLines(changes.slice(0, changesMax), changesMax),
    ...(changes.length > changesMax ? [`  … ${counted(changes.length - changesMax, 'more change')}`] : []),
    ...paths('unchanged', unchangedPaths),
    ...(kind === 'different' || documents.length > 1 ? originLines(group, documents) : []),
    ...(isPartial
      ? [
          '  … incomplete: you cannot view a base, an earlier release is no longer retained, or the limit is exceeded',
        ]
      : []),
  ];
}

/** Separates inherited changes from a namespace's own, which are part of its effect too. */
function originLines(
  { namespaces, changes, samePaths }: EffectGroup,
  documents: ReviewedChange['documents'],
): readonly string[] {
  if (samePaths.length === 0) return [];
  const isOwn = (path: string): boolean =>
    namespaces.every((name) =>
      documents
        .find((document) => refText(document) === refText(name))
        ?.changes?.some((change) => path === change.path || path.startsWith(`${change.path}.`)),
    );
  const listed = (paths: readonly string[]): string => namesText(paths.map(pathName)) || 'none';
  const own = samePaths.filter(isOwn);
  if (own.length === 0) return [`  change inherited: ${listed(samePaths)}`];
  const inherited = [...changes.map(({ path }) => path), ...samePaths].filter((path) => !isOwn(path));
  return [`  change inherited: ${listed(inherited)}; changed in the namespace itself: ${listed(own)}`];
}

/** Names the changes that an aborted rollout has returned to a draft. */
export function abortedText({ rollout, paths, extends: hasBases }: AbortedChanges): string {
  const names = [
    ...paths.map((path) => visible(path) || 'the whole document'),
    ...(hasBases ? ['its bases'] : []),
  ];
  return `${namesText(names)}, from the aborted rollout ${rollout}`;
}

/** Lists at most ten names. @param total their number, if `names` has only some of them. */
export function namesText(names: readonly string[], total = names.length): string {
  const listed = names.slice(0, 10);
  return `${listed.join(', ')}${total > listed.length ? ` and ${total - listed.length} more` : ''}`;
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

/** Settings as entries of a JSON diff. Each has a `path`, because readers of that list expect one. */
export function settingEntries(
  settings: readonly ChangedSetting[],
): readonly (ChangedValue & ChangedSetting)[] {
  return settings.map((each) => ({ path: `(${each.setting})`, ...each }));
}

function shown(value: ConfigValue): string {
  return visible(JSON.stringify(value));
}

/** Truncates, because one long value would widen every row of a table. */
export function valueCell(value: ConfigValue): string {
  const characters = [...shown(value)];
  return (characters.length > 80 ? [...characters.slice(0, 79), '…'] : characters).join('');
}

export function counted(count: number, what: string): string {
  return `${count} ${what}${count === 1 ? '' : 's'}`;
}
