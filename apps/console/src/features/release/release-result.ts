import {
  type Evidence,
  hasCountedFailures,
  hasFailedWork,
  hasOnlyUnsupported,
  isFailedVerdict,
  type NamespaceName,
  type Progress,
  releaseCounts,
  type Verdict,
} from '@conclave/center-api';
import { isSame } from '../../data/taking.js';
import { evidenceText, findingText } from '../report/evidence-texts.js';
import { pathsText } from '../../parts/path-text.js';
import { type Say } from '../../texts/texts.js';

export interface ReleaseFacts {
  readonly name: NamespaceName;
  /** Undefined for a release without one, such as a rollout's promotion. */
  readonly verdict: Verdict | undefined;
  /** Set while the release is current. Only then is there a next step. */
  readonly current?:
    | {
        readonly progress: Progress | undefined;
        /** False for a first release, and for a rollback, whose undo would bring back what it has replaced. */
        readonly canUndo: boolean;
      }
    | undefined;
}

export interface ReleaseResult {
  readonly tone: '' | 'warn' | 'bad';
  readonly sentence: string;
  /** What has followed from the result. */
  readonly notes: readonly string[];
  readonly nextStep?: string | undefined;
}

/** A failure since the verdict takes precedence over it. */
export function releaseResult(facts: ReleaseFacts, say: Say): ReleaseResult {
  const { verdict } = facts;
  if (verdict?.state === 'pending') return pendingResult(verdict, say);
  if (verdict?.state === 'superseded') return { tone: '', sentence: say('result_superseded'), notes: [] };
  if (verdict?.cleared !== undefined)
    return { tone: 'warn', sentence: say('resultCleared', { reason: verdict.cleared }), notes: [] };
  if (verdict !== undefined && isFailedVerdict(verdict.state)) return failedResult(verdict, facts, say);
  const failure = laterFailureText(facts, say);
  if (failure !== undefined) {
    const note = verdict?.afterVerdict === 'rolled-back' ? 'resultRolledBackSince' : 'resultFailedSince';
    const notes = verdict === undefined ? [] : [say(note), ...firstRunNotes(facts, say)];
    return { tone: 'bad', sentence: failure, notes, nextStep: remedyOf(facts, say) };
  }
  if (verdict?.afterVerdict === 'rolled-back')
    return { tone: 'warn', sentence: say('resultRolledBackLater'), notes: [] };
  return verdict === undefined
    ? { tone: '', sentence: say('resultNoPolicy'), notes: [], nextStep: restartStep(facts, say) }
    : passedResult(verdict, facts, say);
}

function pendingResult(verdict: Verdict, say: Say): ReleaseResult {
  const { bake, policy } = verdict;
  const notes = policy.rollBack === 'never' ? [] : [say('verdictWillRollBack')];
  if (bake === undefined) return { tone: '', sentence: say('resultApplying'), notes };
  const evidence = evidenceOf(verdict, say) || say('resultNothingYet');
  return { tone: '', sentence: say('resultBaking', { ...secondsOf(bake), evidence }), notes };
}

function passedResult(verdict: Verdict, facts: ReleaseFacts, say: Say): ReleaseResult {
  const {
    state,
    bake,
    work,
    policy: { percentage = 100 },
  } = verdict;
  const evidence = evidenceOf(verdict, say);
  const notes = [
    ...(bake !== undefined && bake.bakedMs < bake.ms ? [say('resultBakeCutShort', secondsOf(bake))] : []),
    ...(percentage < 100 ? [say('verdictNeeds', { percentage })] : []),
  ];
  const result = (tone: ReleaseResult['tone'], sentence: string, step: string): ReleaseResult => ({
    tone,
    sentence,
    notes,
    nextStep: facts.current && step,
  });
  const restart = restartStep(facts, say);
  if (state === 'working') {
    const wording = hasCountedFailures(work?.apps ?? []) ? 'resultNoNewErrors' : 'resultNoErrors';
    const sentence = say(wording, { evidence: evidence || say('resultNoDetails') });
    return result('', sentence, restart ?? say('nextResults'));
  }
  if ((work?.findings ?? []).length > 0)
    return result('warn', say('resultWarnings', { evidence }), say('nextWarnings'));
  if (verdict.documents.some(hasOnlyUnsupported))
    return result('warn', say('resultUnsupported'), say('nextCheck'));
  const sentence = evidence === '' ? say('resultUntested') : say('resultBarelyTested', { evidence });
  return result('warn', sentence, restart ?? say('nextCheck'));
}

function failedResult(verdict: Verdict, facts: ReleaseFacts, say: Say): ReleaseResult {
  const { state, rollback, recovery, notRolledBack } = verdict;
  const cause =
    (hasFailedWork(verdict) && failedWorkText(verdict, say)) ||
    say(state === 'failed' ? 'resultCauseInstances' : 'resultCauseTimeout');
  if (verdict.mayBeIntended === true) {
    const remedy = remedyOf(facts, say);
    return {
      tone: 'bad',
      sentence: say('resultFailed', { cause }),
      notes: [say('verdictMayBeIntended')],
      nextStep: remedy && [remedy, say('nextClear')].join(say('sentenceGap')),
    };
  }
  if (rollback === undefined) {
    // The other reasons name their own remedy.
    const hasRemedy = notRolledBack !== undefined && notRolledBack !== 'not-caused';
    return {
      tone: 'bad',
      sentence: say(state === 'failed' ? 'resultFailed' : 'resultTimedOut', { cause }),
      notes: [say(notRolledBack === undefined ? 'verdictNoPolicy' : `verdictKept_${notRolledBack}`)],
      nextStep: hasRemedy ? undefined : remedyOf(facts, say),
    };
  }
  return {
    tone: 'bad',
    sentence: say('resultRolledBack', { cause }),
    notes: [
      ...(recovery === undefined ? [] : [say(`recovery_${recovery}`)]),
      ...(rollback.isUnproven === true ? [say('verdictRolledBackUnproven')] : []),
    ],
    nextStep: say(recovery === 'continues' ? 'nextDependencies' : 'nextCorrect'),
  };
}

/** The totals count only server errors as failed, so they cannot explain any other signal. */
function failedWorkText({ work }: Verdict, say: Say): string {
  const { apps = [], findings = [] } = work ?? {};
  const failing = findings.filter(({ effect }) => effect === 'fails');
  if (failing.some(({ signal }) => signal === 'server-errors')) return evidenceText(apps, [], say);
  return failing.map((finding) => findingText(finding, 'release', say)).join(say('semicolon'));
}

function laterFailureText({ name, verdict, current }: ReleaseFacts, say: Say): string | undefined {
  const { progress } = current ?? {};
  const { failedStarts, hasObservedFailure } = progress ?? {};
  const rejected = progress === undefined ? 0 : releaseCounts(progress).rejected;
  if (failedStarts !== undefined) return say('resultFailedStarts', { count: failedStarts });
  if (verdict?.laterFailure?.firstRun !== undefined) return say('resultFailedFirstRun');
  if (verdict?.laterFailure !== undefined || hasObservedFailure === true) return say('resultFailedLater');
  const evidence = verdict?.documents.find((each) => isSame(each, name))?.evidence ?? [];
  return rejected > knownFailures(evidence) ? say('resultFailing', { count: rejected }) : undefined;
}

function knownFailures(evidence: readonly Evidence[]): number {
  return evidence.reduce(
    (sum, { state, count }) => sum + (state === 'failed' || state === 'ignored' ? count : 0),
    0,
  );
}

function firstRunNotes({ name, verdict }: ReleaseFacts, say: Say): readonly string[] {
  const firstRun = verdict?.laterFailure?.firstRun;
  if (firstRun === undefined) return [];
  const earlier = firstRun.startedWith.filter((each) => isSame(each, name));
  return [say('resultFirstRunCause'), ...earlier.map(({ release }) => say('resultStartedWith', { release }))];
}

function remedyOf({ current }: ReleaseFacts, say: Say): string | undefined {
  return current && say(current.canUndo ? 'nextRollBack' : 'nextReplace');
}

function restartStep({ current }: ReleaseFacts, say: Say): string | undefined {
  const needed = current?.progress?.restartNeeded;
  return needed && say('nextRestart', { count: needed.instances, paths: pathsText(needed.paths, say) });
}

function evidenceOf({ documents, work }: Verdict, say: Say): string {
  const checks = documents.flatMap(({ evidence }) => evidence.map((each) => each.checks));
  return evidenceText(work?.apps ?? [], checks, say);
}

function secondsOf({ ms, bakedMs }: NonNullable<Verdict['bake']>): Record<'baked' | 'total', number> {
  return { baked: Math.floor(bakedMs / 1_000), total: Math.floor(ms / 1_000) };
}
