import {
  type Evidence,
  type Judgement,
  type NoRollbackReason,
  type Progress,
  ProgressCounts,
  type Verdict,
  type VerdictDocument,
  type VerdictState,
} from '@conclave/center-api';
import { refText } from '@conclave/config-model';
import { counted } from '../base/changes.js';
import { commandLine } from '../base/words.js';

const missingMax = 100;

const meanings: Readonly<Record<VerdictState, string>> = {
  pending: 'the config center is observing the instances',
  working: 'the application has worked with the new values',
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
    'no instance was running the previous release without a problem; check `conclave config instances`',
  'not-caused': "the environment's default ignores other apps, and instances that had a problem before",
  'history-lost': 'the store was restored or compacted meanwhile; check `conclave config instances`',
  rejected: 'a check rejected the rollback; `conclave config rollback --dry-run` shows why',
};

const vacancies = {
  replacement: 'it has stopped, and its replacement is awaited',
  gone: 'it has stopped, like all instances of its app',
} as const;

export function verdictWord(state: VerdictState): string {
  return state.replace('-', ' ');
}

/** @param progress the counts that are printed with the verdict, which can be newer than its evidence. */
export function verdictLines(verdict: Verdict, progress: readonly Progress[] = []): readonly string[] {
  const { state, policy, documents, notRolledBack } = verdict;
  const reason = notRolledBack ?? (state === 'superseded' && policy.rollBack !== 'never' ? state : undefined);
  const ignored = documents.flatMap(({ evidence }) => evidence.filter((each) => each.state === 'ignored'));
  const hidden = documents
    .flatMap(({ evidence }) => evidence)
    .reduce((sum, each) => sum + (each.state === 'failed' && each.app === undefined ? each.count : 0), 0);
  return [
    ...ignored.map(
      ({ count, instances }) =>
        `  ignored, because failing before the release: ${[counted(count, 'instance'), ...instances].join(', ')}`,
    ),
    ...(hidden === 0 ? [] : [`  failed: ${counted(hidden, 'instance')} of other apps, which are not listed`]),
    `verdict: ${verdictWord(state)}: ${meaningOf(verdict, progress)}`,
    ...(reason === undefined ? [] : [`not rolled back: ${obstacles[reason]}`]),
  ];
}

function meaningOf({ state, documents }: Verdict, progress: readonly Progress[]): string {
  if (state !== 'untested') return meanings[state];
  if (
    progress.length > 0 &&
    progress.every(isExercised) &&
    !documents.map(progressOfEvidence).every(isExercised)
  )
    return 'instances have worked with the new values, but only after the verdict, which is final';
  return documents.length === 1
    ? 'nothing has failed, but nothing has exercised the new values'
    : meanings[state];
}

function isExercised({ applied, notExercised, unconfirmed = 0 }: Progress): boolean {
  return applied > (notExercised?.instances ?? 0) + unconfirmed;
}

export function attachCommand(env: string, document: Omit<VerdictDocument, 'evidence'>): string {
  return commandLine(['config', 'verdict', refText(document), '--env', env, '--release', document.release]);
}

/** The progress that a verdict has seen. After a rollback, the instances no longer report it. */
export function progressOfEvidence({ evidence, ...release }: VerdictDocument): Progress {
  const counts = new ProgressCounts();
  const laggards: Progress['laggards'][number][] = [];
  const missing: NonNullable<Progress['missing']>[number][] = [];
  for (const group of evidence) {
    const { state, cause, count, instances, ageMs = 0 } = group;
    const app = group.app === release.app ? undefined : group.app;
    if (state === 'ignored') continue;
    if (cause === 'crashed' || cause === 'missing') {
      for (let at = 0; at < Math.min(count, missingMax); at += 1)
        missing.push({ app, instance: instances[at], ageMs, hasReportedRelease: cause === 'crashed' });
      continue;
    }
    const number = counts.add({ state, cause } as Judgement, count);
    if (number === 'pending' || number === 'rejected')
      laggards.push(...instances.map((instance) => ({ app, instance, state: number, ...detailsOf(group) })));
  }
  return { ...release, ...counts.totals(), ...(missing.length > 0 && { missing }), laggards };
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
