import {
  type Approvals,
  type NamespaceSummary,
  type NumberedRelease,
  type Rollout,
  type StatusIssue,
} from '@conclave/center-api';
import { formatRef } from '@conclave/config-model';
import { includesRef } from '../../platform/namespace/dependents.js';

const hourMs = 3_600_000;
const dayMs = 24 * hourMs;

/** Releases that bypassed approval, emergency restores that await a review, open requests, and rejected drafts. */
export function approvalIssues({
  requests,
  unapproved,
  emergencies = [],
}: Approvals): readonly StatusIssue[] {
  const severity = 'warning';
  return [
    ...unapproved.map((release): StatusIssue => ({
      kind: 'unapproved',
      app: release.app,
      severity: 'error',
      release,
    })),
    ...emergencies.map((emergency): StatusIssue => ({
      kind: 'emergency',
      app: emergency.app,
      severity,
      emergency,
    })),
    ...requests
      .filter(({ state }) => state === 'pending' || state === 'approved')
      .map((request): StatusIssue => ({
        kind: 'request',
        ...firstApp(request.documents),
        severity,
        request,
      })),
    ...requests
      .filter(({ isStillDrafted }) => isStillDrafted === true)
      .map((request): StatusIssue => ({
        kind: 'rejected-request',
        ...firstApp(request.documents),
        severity,
        request,
      })),
  ];
}

/**
 * Drafts that have conflicts, or have not been saved for a day.
 *
 * @param conflictCounts by `app/namespace`.
 */
export function draftIssues(
  namespaces: readonly NamespaceSummary[],
  conflictCounts: ReadonlyMap<string, number>,
  now: number,
): readonly StatusIssue[] {
  return namespaces.flatMap(({ app, namespace, draftSavedAt: savedAt }) => {
    const conflicts = conflictCounts.get(formatRef({ app, namespace })) ?? 0;
    if (savedAt === undefined || (conflicts === 0 && now - savedAt < dayMs)) return [];
    return {
      kind: 'draft',
      app,
      severity: 'warning',
      namespace,
      savedAt,
      ...(conflicts > 0 && { conflicts }),
    };
  });
}

/**
 * Active rollouts, aborted ones whose content cannot return to a draft, and failed ones. Those stay until a later
 * release: for an hour, and then for up to a day, until a user edits or discards their restored drafts.
 */
export function rolloutIssues(
  rollouts: readonly Rollout[],
  namespaces: readonly NamespaceSummary[],
  now: number,
): readonly StatusIssue[] {
  const needsAttention = ({ state, reason, endedAt, startedAt, documents }: Rollout): boolean => {
    if (endedAt === undefined || documents.some(({ frozen }) => frozen?.problem !== undefined)) return true;
    const isIntended = reason?.code === 'user' || reason?.code === 'superseded';
    if (state !== 'aborted' || isIntended || now - endedAt > dayMs) return false;
    if (documents.every((each) => hasRelease(namespaces, each))) return false;
    if (now - endedAt < hourMs) return true;
    const isRetried = rollouts.some(
      (other) => other.startedAt > startedAt && documents.some((name) => includesRef(other.documents, name)),
    );
    return (
      !isRetried &&
      namespaces.some((each) => includesRef(documents, each) && (each.draftSavedAt ?? Infinity) <= endedAt)
    );
  };
  return rollouts.filter(needsAttention).map((rollout) => ({
    kind: 'rollout',
    ...firstApp(rollout.documents),
    severity: rollout.state === 'aborted' ? 'error' : 'warning',
    rollout,
  }));
}

function hasRelease(namespaces: readonly NamespaceSummary[], planned: NumberedRelease): boolean {
  const current = namespaces.find((each) => includesRef([planned], each))?.release ?? '0';
  return BigInt(current) >= BigInt(planned.release);
}

function firstApp([first]: readonly { readonly app: string }[]): Pick<StatusIssue, 'app'> {
  return first === undefined ? {} : { app: first.app };
}
