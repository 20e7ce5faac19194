import { type ComparedRelease, judgeInstance, type Judgement } from '@conclave/center-api';
import {
  type AppliedRelease,
  type ExtendedRelease,
  type InstanceOutcome,
  type InstanceRow,
  lateStartOf,
} from '@conclave/config-model';

/** One document in a report: a requested namespace, or one of its bases. Names are `app/namespace`. */
export interface ReportedDocument {
  readonly name: string;
  readonly running: ExtendedRelease;
  /** The requested namespace that brings it, and its report. */
  readonly asked: string;
  readonly applied: AppliedRelease;
}

type Expected = Pick<ExtendedRelease, 'release' | 'sha256'>;

/** The documents that an instance is known to run or reject, so none for an unsupported instance. */
export function reportedDocuments({ namespaces, isUnsupported }: InstanceRow): readonly ReportedDocument[] {
  if (isUnsupported) return [];
  return [...namespaces].flatMap(([asked, applied]) =>
    [[asked, applied] as const, ...(applied.extends ?? [])].map(([name, running]) => ({
      name,
      running,
      asked,
      applied,
    })),
  );
}

/** True during a trial or a rollout, of any namespace. */
export function runsGray(row: InstanceRow): boolean {
  return reportedDocuments(row).some(({ running }) => running.gray !== undefined);
}

/** Judges an instance for the release that it reports, whether or not that is still the expected one. */
export function judgeAsReported(row: InstanceRow, document: ReportedDocument): Judgement {
  return judgeInstance(compareRelease(row, document, document.running));
}

/** Only the releases that have caused a rejection count as rejected. An outcome counts only for the expected release. */
export function compareRelease(
  row: InstanceRow,
  { name, running, asked, applied }: ReportedDocument,
  expected: Expected | undefined,
): ComparedRelease {
  if (name === asked && applied.state === 'missing') return { state: 'missing' };
  if (expected?.release !== running.release || expected.sha256 !== running.sha256)
    return { state: 'pending', ...restartOutcome(row, 'in-progress') };
  const { state, causes = [asked] } = applied;
  if (state === 'rejected' && causes.includes(name)) return { state, ...restartOutcome(row, 'failed') };
  if (running.outcome !== undefined) return { state: 'applied', outcome: running.outcome };
  // The report of a rejection has no outcomes for its other documents.
  const isHeldBack = state === 'rejected';
  return { state: 'applied', ...(isHeldBack && { outcome: { state: 'not-exercised', cause: 'held-back' } }) };
}

function restartOutcome(
  { restart, health }: InstanceRow,
  state: NonNullable<InstanceRow['restart']>,
): { readonly outcome?: InstanceOutcome } {
  if (restart !== state) return {};
  const reason = state === 'in-progress' ? lateStartOf(health) : undefined;
  return { outcome: { state, cause: 'restart', ...(reason !== undefined && { reason }) } };
}
