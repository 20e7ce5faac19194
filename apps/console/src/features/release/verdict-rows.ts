import {
  type Evidence,
  hasFailedWork,
  isToleratedDeath,
  type Verdict,
  type WorkFinding,
} from '@conclave/center-api';
import { firstNames } from '../../parts/first-names.js';
import { evidenceText, findingText, worstRows } from '../report/evidence-texts.js';
import { type EvidenceRow } from '../report/report-panels.js';
import { type Say } from '../../texts/texts.js';

/** The evidence of a verdict: later failures, the worst work by name, and what has run on which instances. */
export function verdictRows(
  verdict: Verdict,
  say: Say,
  reasonText: (reason: string) => string,
): readonly EvidenceRow[] {
  const { documents, work: { apps = [], findings = [] } = {}, laterFailure, expectErrors } = verdict;
  const allFindings = [...(laterFailure?.findings ?? []), ...findings];
  const ownApp = documents[0]?.app;
  const rowOf = (evidence: Evidence, namespace?: string): EvidenceRow => {
    const { state, count, instances, app, reason } = evidence;
    const place = [namespace, app === ownApp ? undefined : (app ?? say('evidenceOtherApps'))];
    const names = instances.length === 0 ? '' : say('colon') + firstNames(say, instances, count);
    const isAbandoned = state === 'pending' && verdict.state !== 'pending';
    const label = say(isAbandoned ? 'evidenceNoResult' : `evidence_${state}`, { count });
    return {
      tone: toneOf(evidence, verdict),
      text: [...place.filter(Boolean), label + names].join(' · '),
      detail: detailOf({ ...evidence, reason: reason && reasonText(reason) }, verdict, say),
    };
  };
  return [
    ...(laterFailure?.evidence ?? []).map((each) => rowOf(each)),
    ...allFindings.map((each) => findingRow(each, say)),
    ...worstRows(apps, allFindings, 'release', say),
    ...documents.flatMap(({ namespace, evidence }) =>
      evidence.map((each) => rowOf(each, documents.length > 1 ? namespace : undefined)),
    ),
    ...(expectErrors === undefined
      ? []
      : [{ tone: 'wait', text: say('requestsExpected', { reason: expectErrors }) } as const]),
  ];
}

function findingRow(finding: WorkFinding, say: Say): EvidenceRow {
  const { effect, comparison } = finding;
  // The totals cover all sampled instances, so their numbers differ from those of one.
  const details = [
    comparison?.instance && say('evidenceMeasuredOn', { instance: comparison.instance }),
    effect !== 'fails' && say(`workEffect_${effect}`),
  ];
  return {
    tone: effect === 'fails' ? 'bad' : 'warn',
    text: findingText(finding, 'release', say),
    detail: details.filter(Boolean).join(say('sentenceGap')),
  };
}

/** The center samples a few instances, so the others are untested even when a release passes. */
function toneOf(evidence: Evidence, verdict: Verdict): EvidenceRow['tone'] {
  const { state } = evidence;
  if (state === 'failed') return 'bad';
  return isToleratedDeath(evidence) || (state === 'untested' && verdict.state === 'untested')
    ? 'warn'
    : 'wait';
}

function detailOf(evidence: Evidence, verdict: Verdict, say: Say): string | undefined {
  const { state, cause, reason, checks } = evidence;
  // What an instance was waiting for matters afterwards only as the cause of a timeout.
  if (state === 'pending' && verdict.state !== 'pending' && verdict.state !== 'timed-out') return undefined;
  if (state === 'ignored') return say('evidenceIgnored');
  if (isToleratedDeath(evidence)) return say('evidenceOneDeath');
  if (state === 'working') {
    const passed = evidenceText([], [checks], say);
    if (passed !== '') return say('evidenceChecks', { checks: passed });
    return verdict.work && say('evidenceOnlyWork');
  }
  // The reason repeats a finding, in English.
  if (state === 'failed' && cause === undefined && hasFailedWork(verdict)) return undefined;
  if (reason !== undefined) return cause === 'health-check' ? say('outcomeHealthFailed', { reason }) : reason;
  // The other texts describe work in progress.
  const hasText = state !== 'failed' || ['rejected', 'crashed', 'missing', 'exited'].includes(cause ?? '');
  return cause !== undefined && hasText ? say(`outcomeCause_${cause}`) : undefined;
}
