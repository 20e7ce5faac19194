import {
  type AfterVerdict,
  type Evidence,
  type FirstRun,
  hasCountedFailures,
  hasFailedWork,
  hasOnlyUnsupported,
  isToleratedDeath,
  type Judgement,
  type NoRollbackReason,
  type Progress,
  ProgressCounts,
  type Verdict,
  type VerdictDocument,
  type VerdictState,
  type WorkFinding,
} from '@conclave/center-api';
import { formatDuration, formatElapsed, refText } from '@conclave/config-model';
import { type InteractiveTerminal } from '../../terminal.js';
import { visible } from '../../table.js';
import { counted, namesText } from '../base/changes.js';
import { commandLine } from '../base/words.js';
import { amountTexts, checkTexts, findingText, signalText, workTexts } from './evidence-text.js';

const missingMax = 100;

const meanings: Readonly<Record<VerdictState, string>> = {
  pending: 'the config center is observing the instances',
  working: 'no errors seen in the checks of the instances, which report no details',
  untested: 'nothing has failed, but not every namespace was exercised',
  failed: 'too many instances have failed with the release, or rejected it',
  'timed-out': 'too few instances applied the release before the deadline',
  superseded: 'it was replaced before it had a result',
};

const obstacles: Readonly<Record<NoRollbackReason, string>> = {
  superseded: 'a newer release has replaced this one',
  'first-release': 'a first release cannot be rolled back; release corrected values',
  'previous-failed':
    'the previous release has failed too; release corrected values, or pick one with `rollback --to`',
  'previous-unproven':
    'the previous release may be faulty too, because instances were failing or starting, or had just crashed',
  'not-caused': 'no instance that was healthy before the release is known to have failed with it',
  'history-lost': 'the store was restored or compacted meanwhile; check `conclave config instances`',
  rejected: 'a check rejected the rollback',
};

const tolerances: Readonly<Record<Exclude<WorkFinding['effect'], 'fails'>, string>> = {
  warns: 'this can be intended or unrelated',
  expected: 'the release expects errors',
  'no-past': 'there is too little earlier work to compare with',
  'already-failing': 'the instances were failing before the release',
};

const recoveries: Readonly<Record<NonNullable<Verdict['recovery']>, string>> = {
  pending: 'it is not known yet whether the failures have ended; check with `conclave config verdict`',
  ended: 'the failures ended after the rollback',
  continues:
    "the failures continue after the rollback, so the release was probably not their cause; check the application's dependencies",
  unknown: 'too little work has run with the restored values to show whether the failures ended',
};

/** Only verdicts stored by 0.4.0 have these. */
const vacancies = {
  replacement: 'it has stopped, and its replacement is awaited',
  gone: 'it has stopped, like all instances of its app',
} as const;

type Output = Pick<InteractiveTerminal, 'isOutputTerminal'>;

/** What a list shows for a verdict. A person never reads "working". */
export function verdictWord(state: VerdictState, afterVerdict: AfterVerdict | undefined): string {
  return (afterVerdict ?? (state === 'working' ? 'no errors seen' : state)).replace('-', ' ');
}

/** What follows `verdict:`. In piped output, that begins with the API's state. */
export function verdictWords(
  state: VerdictState,
  afterVerdict: AfterVerdict | undefined,
  output: Output,
): readonly string[] {
  const [name, word] = [state.replace('-', ' '), verdictWord(state, afterVerdict)];
  return output.isOutputTerminal || word === name ? [word] : [name, word];
}

/** @param progress the counts that are printed with the verdict, which can be newer than its evidence. */
export function verdictLines(
  verdict: Verdict,
  output: Output,
  progress: readonly Progress[] = [],
): readonly string[] {
  const { state, policy, documents, notRolledBack } = verdict;
  const reason = notRolledBack ?? (state === 'superseded' && policy.rollBack !== 'never' ? state : undefined);
  const ignored = documents.flatMap(({ evidence }) => evidence.filter((each) => each.state === 'ignored'));
  const hidden = documents
    .flatMap(({ evidence }) => evidence)
    .reduce((sum, each) => sum + (each.state === 'failed' && each.app === undefined ? each.count : 0), 0);
  // These are printed with their instances.
  const reasons = new Set(documents.flatMap(({ evidence }) => evidence.map((each) => each.reason)));
  return [
    ...ignored.map(
      ({ count, instances }) =>
        `  ignored, because failing before the release: ${[counted(count, 'instance'), ...instances].join(', ')}`,
    ),
    ...(hidden === 0 ? [] : [`  failed: ${counted(hidden, 'instance')} of other apps, which are not listed`]),
    ...documents
      .flatMap(({ evidence }) => evidence.filter(isToleratedDeath))
      .map(
        (each) =>
          `  warning: ${deathText(each)}; one death does not fail a release that other instances survive; check its log`,
      ),
    ...(verdict.work?.findings ?? []).map(findingLine).filter((line) => !reasons.has(line.trim())),
    ['verdict', ...conclusionOf(verdict, output, progress)].join(': '),
    ...(reason === undefined ? [] : [`not rolled back: ${obstacleText(reason, verdict)}`]),
  ];
}

/** What has failed since a verdict that had passed. */
export function laterFailureLines(
  { laterFailure, env }: Verdict,
  progress: readonly Progress[],
): readonly string[] {
  return [
    ...(laterFailure?.evidence ?? []).map((each) => `  failed: ${deathText(each)}`),
    ...(laterFailure?.findings ?? []).map(findingLine),
    ...(laterFailure?.firstRun === undefined ? [] : firstRunLines(laterFailure.firstRun, env)),
    ...progress.flatMap(({ failedStarts, ...each }) =>
      failedStarts === undefined
        ? []
        : `  failed: ${counted(failedStarts, 'start')} with release ${each.release} of ${refText(each)}, and none has succeeded`,
    ),
  ];
}

function firstRunLines({ startedWith }: FirstRun, env: string): readonly string[] {
  return [
    '  these processes were the first to start with its restart-only values; if their code is new too, that may be the cause',
    ...startedWith.map((each) => {
      const rollback = commandLine(['config', 'rollback', refText(each), '--env', env, '--to', each.release]);
      return `  earlier processes had the values of release ${each.release}; to return to those: ${rollback}`;
    }),
    '  after a rollback, restart them again',
  ];
}

export function recoveryLines({ recovery }: Verdict): readonly string[] {
  return recovery !== undefined && Object.hasOwn(recoveries, recovery) ? [recoveries[recovery]] : [];
}

export function clearedLine(reason: string): string {
  return visible(`verdict: failed, and cleared with --expect-errors: ${reason}`);
}

export function clearingAdvice({ env, documents }: Verdict): string {
  const command = commandLine(['config', 'release', ...documents.map(refText), '--env', env]);
  return `if this is intended, clear the failure while the draft has no changes: ${command} --expect-errors REASON`;
}

function obstacleText(reason: NoRollbackReason, verdict: Verdict): string {
  const {
    policy,
    env,
    mayBeIntended,
    documents: [document],
  } = verdict;
  if (mayBeIntended === true) return 'this can be intended or unrelated, so the decision is yours';
  const text = obstacles[reason];
  if (reason === 'not-caused' && policy.rollBack === 'default')
    return `${text} (the environment's default ignores other apps)`;
  if (document === undefined) return text;
  const rollback = commandLine(['config', 'rollback', refText(document), '--env', env]);
  if (reason === 'previous-unproven')
    return `${text}; if this release is still current, roll it back with: ${rollback}`;
  return reason === 'rejected' ? `${text}; to see why, run: ${rollback} --dry-run` : text;
}

function findingLine({ effect, ...finding }: WorkFinding): string {
  const text = findingText(finding, 'with the release');
  if (effect === 'fails') return `  ${text}`;
  return `  warning: ${text}${Object.hasOwn(tolerances, effect) ? `; ${tolerances[effect]}` : ''}`;
}

function deathText({ count, instances, cause }: Evidence): string {
  const end =
    cause === 'exited'
      ? `${counted(count, 'start')} exited with 0 before being up`
      : `${counted(count, 'instance')} crashed or ${count === 1 ? 'was' : 'were'} killed`;
  return `${end}${instances.length === 0 ? '' : ` (${namesText(instances, count)})`}`;
}

function conclusionOf(verdict: Verdict, output: Output, progress: readonly Progress[]): readonly string[] {
  const { state, afterVerdict } = verdict;
  const words = verdictWords(state, afterVerdict, output);
  if (afterVerdict !== undefined) return words;
  // The meaning of `working` begins with its word.
  return [...(state === 'working' ? words.slice(0, -1) : words), meaningOf(verdict, progress)];
}

function meaningOf(verdict: Verdict, progress: readonly Progress[]): string {
  const { state, documents, work: { apps = [] } = {}, bake } = verdict;
  if (state === 'failed' && hasFailedWork(verdict)) return failedWorkText(verdict);
  if (state !== 'working' && state !== 'untested') return meanings[state];
  const checks = checkTexts(documents.flatMap((each) => each.evidence.map((group) => group.checks)));
  const evidence = [...workTexts(apps), ...checks];
  const cutShort = bake !== undefined && bake.bakedMs < bake.ms ? `; ${bakeText(bake)}` : '';
  if (state === 'untested')
    return [untestedText(verdict, progress, evidence.length > 0), ...evidence].join('; ') + cutShort;
  if (evidence.length === 0) return meanings.working + cutShort;
  return hasCountedFailures(apps)
    ? `no new errors seen in ${evidence.join('; ')}${cutShort}`
    : `no errors seen in ${[...amountTexts(apps), ...checks].join('; ')}${cutShort}`;
}

/** The totals count only server errors as failed, so they cannot explain any other signal. */
function failedWorkText({ work }: Verdict): string {
  const { apps = [], findings = [] } = work ?? {};
  const failing = findings.filter(({ effect }) => effect === 'fails');
  if (failing.some(({ signal }) => signal === 'server-errors'))
    return workTexts(apps).join('; ') || 'work has failed with the release';
  const amounts = amountTexts(apps).join('; ');
  const signals = [...new Set(failing.map(signalText))].join(', ');
  return amounts === '' ? signals : `${signals} in ${amounts}`;
}

export function bakeText({ ms, bakedMs }: NonNullable<Verdict['bake']>): string {
  return `baked ${formatElapsed(bakedMs)} of ${formatDuration(ms)}`;
}

function untestedText(
  { documents, work }: Verdict,
  progress: readonly Progress[],
  hasEvidence: boolean,
): string {
  if ((work?.findings ?? []).length > 0) return 'applied, with warnings';
  if (
    documents.some(hasOnlyUnsupported) ||
    progress.some(({ applied, unknown = 0 }) => applied === 0 && unknown > 0)
  )
    return 'only unsupported instances run, so it is not known whether they work with the release; upgrade their SDK';
  if (
    progress.length > 0 &&
    progress.every(isExercised) &&
    !documents.map(progressOfEvidence).every(isExercised)
  )
    return 'instances have exercised the new values, but only after the verdict, which is final';
  if (documents.length > 1) return meanings.untested;
  return hasEvidence
    ? 'applied, but too little has exercised the new values'
    : 'nothing has failed, but nothing has exercised the new values';
}

function isExercised({ applied, notExercised, unconfirmed = 0 }: Progress): boolean {
  return applied > (notExercised?.instances ?? 0) + unconfirmed;
}

export function attachCommand(env: string, document: Omit<VerdictDocument, 'evidence'>): string {
  return commandLine(['config', 'verdict', refText(document), '--env', env, '--release', document.release]);
}

/** The progress that a verdict has seen. After a rollback, the instances no longer report it. */
export function progressOfEvidence({ evidence, unsupported, ...release }: VerdictDocument): Progress {
  const counts = new ProgressCounts();
  const laggards: Progress['laggards'][number][] = [];
  const missing: NonNullable<Progress['missing']>[number][] = [];
  for (const group of evidence) {
    const { state, cause, count, instances, ageMs = 0 } = group;
    const app = group.app === release.app ? undefined : group.app;
    if (state === 'ignored' || isToleratedDeath(group)) continue;
    if (cause === 'crashed' || cause === 'missing') {
      for (let at = 0; at < Math.min(count, missingMax); at += 1)
        missing.push({ app, instance: instances[at], ageMs, hasReportedRelease: cause === 'crashed' });
      continue;
    }
    const number = counts.add({ state, cause } as Judgement, count);
    if (number === 'pending' || number === 'rejected')
      laggards.push(...instances.map((instance) => ({ app, instance, state: number, ...detailsOf(group) })));
  }
  return {
    ...release,
    ...counts.totals(),
    ...(unsupported !== undefined && { unknown: unsupported }),
    ...(missing.length > 0 && { missing }),
    laggards,
  };
}

function detailsOf({
  state,
  cause,
  reason,
}: Evidence): Pick<Progress['laggards'][number], 'error' | 'outcome'> {
  if (cause === 'replacement' || cause === 'gone') return { error: vacancies[cause] };
  if (cause === 'rejected' || cause === 'not-received') return { error: reason };
  const outcome = { state: state === 'failed' ? state : 'in-progress', cause, reason };
  return { error: reason, outcome: outcome as Progress['laggards'][number]['outcome'] };
}
