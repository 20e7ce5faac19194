import {
  applyPromotion,
  CenterError,
  type ComparedEnvironment,
  type ComparedValue,
  compareReleases,
  type Comparison,
  type DraftMarks,
  maskedComparison,
  planPromotion,
  type PromotionPlan,
  readEnvironments,
  withoutKeptSecrets,
} from '@conclave/center-api';
import { type Command } from 'commander';
import { changeLines, changedSettingLines, counted, pathName } from '../base/changes.js';
import { reportEncrypted } from './secret-choice.js';
import { warnOfRequests } from '../base/open-requests.js';
import { type ConfigSession } from '../base/session.js';
import { namespaceOf } from '../base/words.js';

export function compareArguments(command: Command): void {
  command
    .argument('<namespace>', 'app/namespace')
    .requiredOption('--with <env>', 'environment to compare with');
}

export function promoteArguments(command: Command): void {
  command
    .argument('<namespace>', 'app/namespace')
    .argument('[path...]', 'values or maps to promote (default: all values and the extended namespaces)')
    .requiredOption('--to <env>', 'environment whose draft receives the values')
    .option('--extends', 'promote the list of extended namespaces, and only the values that you name')
    .option('--secrets', 'also promote secrets; needs the role revealer in the source environment')
    .option('--cleartext', 'do not encrypt plain values that replace secrets')
    .option('--prune', 'also delete values that only the target environment has')
    .option('--overwrite', 'replace conflicting changes in the target draft')
    .option('--dry-run', 'show the changes without saving them');
}

/** `conclave config compare`: prints the differences between the releases of two environments. */
export async function compare(
  session: ConfigSession,
  ref: string,
  { with: other }: { readonly with: string },
): Promise<void> {
  const pair = await readEnvironments(session.center, namespaceOf(ref, session.env), other);
  const comparison = maskedComparison(compareReleases(pair), pair);
  session.show(comparison, () => {
    const lines = differenceLines(comparison, session.env, other, 'conflicts with');
    return [
      `--- ${environmentLine(comparison.target)}`,
      `+++ ${environmentLine(comparison.source)}`,
      ...(lines.length === 0 ? ['no differences between the releases'] : lines),
    ];
  });
}

interface PromoteOptions {
  readonly to: string;
  readonly extends?: boolean;
  readonly secrets?: boolean;
  readonly cleartext?: boolean;
  readonly prune?: boolean;
  readonly overwrite?: boolean;
  readonly dryRun?: boolean;
}

/** `conclave config promote`: copies released values into the draft of another environment. */
export async function promote(
  session: ConfigSession,
  ref: string,
  paths: readonly string[],
  {
    to,
    extends: bases = false,
    secrets = false,
    cleartext = false,
    prune = false,
    overwrite = false,
    dryRun = false,
  }: PromoteOptions,
): Promise<void> {
  const pair = await readEnvironments(session.center, namespaceOf(ref, session.env), to);
  const selection = paths.length > 0 || bases ? { paths, extends: bases } : {};
  let plan: PromotionPlan;
  try {
    plan = planPromotion(pair, { ...selection, secrets, cleartext, prune, overwrite });
  } catch (error) {
    if (!(error instanceof CenterError) || error.field !== 'overwrite') throw error;
    throw new CenterError({ code: error.code, message: `${error.message} with --overwrite` });
  }
  if (plan.save !== null) await warnOfRequests(session, [namespaceOf(ref, to)]);
  const draft = dryRun ? null : await applyPromotion(session.center, plan);
  if (draft !== null) reportEncrypted(session, draft);
  const { save, ...result } = maskedComparison(withoutKeptSecrets(plan, draft), pair);
  const verb = save === null ? 'unchanged' : dryRun ? 'would promote' : 'promoted';
  const lines = differenceLines(result, session.env, to, 'overwrites a change in');
  const others = plan.otherDraftPaths.map(pathName);
  session.show({ ...result, isSaved: draft !== null }, () => [
    `${verb}  ${ref} from '${session.env}' to the draft in '${to}'${save === null ? ': nothing to promote' : ''}`,
    ...lines,
    ...result.skipped.map((value) => skippedLine(value, to)),
    ...(others.length === 0 ? [] : [`the draft also changes: ${others.join(', ')}`]),
    ...(draft?.problem === undefined ? [] : [`it cannot be released yet: ${draft.problem}`]),
    ...(dryRun || lines.length === 0 ? [] : [`to release it: conclave config release ${ref} --env ${to}`]),
  ]);
}

function environmentLine({ env, release, format, draft }: ComparedEnvironment): string {
  const released = release === null ? 'no release' : `release ${release}, ${format}`;
  if (draft === null) return `${env}  ${released}`;
  return `${env}  ${released}; draft with ${counted(draft.changes, 'change')} by ${draft.savedBy}`;
}

function differenceLines(
  { values, extends: bases }: Pick<Comparison, 'values' | 'extends'>,
  source: string,
  target: string,
  conflict: string,
): readonly string[] {
  const marked = (lines: readonly string[], { isDraftedInSource, targetDraft }: DraftMarks): string[] => {
    const marks = [
      isDraftedInSource ? `  [unreleased change in ${source}]` : '',
      targetDraft === 'promoted' ? `  [already in the ${target} draft]` : '',
      targetDraft === 'conflict' ? `  [${conflict} the ${target} draft]` : '',
    ];
    return lines.map((line, at) => (at === 0 ? line + marks.join('') : line));
  };
  const valueLines = values.flatMap((value) =>
    marked(value.isSecret ? [secretLine(value)] : changeLines([value], Infinity), value),
  );
  if (bases === null) return valueLines;
  const setting = {
    setting: 'extends',
    before: bases.before.join(', '),
    after: bases.after.join(', '),
  } as const;
  return [...valueLines, ...marked(changedSettingLines([setting]), bases)];
}

function secretLine({ path, onlyIn }: ComparedValue): string {
  const sign = onlyIn === undefined ? '~' : { source: '+', target: '-' }[onlyIn];
  return `  ${sign} ${pathName(path)}  secret`;
}

function skippedLine({ path, isSecret }: ComparedValue, target: string): string {
  const reason = isSecret
    ? 'secrets are encrypted per environment; see --secrets'
    : `only in '${target}'; --prune deletes it`;
  return `skipped  ${pathName(path)}: ${reason}`;
}
