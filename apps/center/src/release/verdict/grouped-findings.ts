import { type Evidence } from '@conclave/center-api';
import { checkKinds, type PassedChecks } from '@conclave/config-model';
import { shownMessage } from '../../fleet/instance/report-messages.js';
import { type InstanceScope } from '../../fleet/instance/progress.js';
import { nameOf } from '../../fleet/processes/identity.js';
import { type StoredEvidence, type VerdictRow } from '../../fleet/verdict/verdict-row.js';
import { type Findings, flat, hasCrashed, isOwn, wasFailing } from './findings.js';
import { type Finding } from './process-result.js';

/** For all namespaces of a release together. Further groups keep only their state, cause and count. */
const groupsMax = 50;
const namesMax = 100;
const reasonMax = 2_000;
const mostUrgentFirst: readonly Evidence['state'][] = ['failed', 'pending', 'ignored', 'working', 'untested'];

/** Records the findings in a row. Those that are not `counted` become `ignored`. */
export function withEvidence(row: VerdictRow, findings: Findings, counted: Findings): VerdictRow {
  const own = flat(findings).filter((each) => isOwn(row, each));
  const documents = row.documents.map((document, at) => {
    const included = new Set(counted[at]);
    const instances = findings[at]?.map((each): StoredEvidence =>
      included.has(each)
        ? evidenceOf(each)
        : { app: each.app, count: 1, instances: [each.instance], state: 'ignored' },
    );
    const evidence = instances && boundedEvidence(instances, document.app, row.documents.length);
    return { ...document, evidence: evidence ?? document.evidence };
  });
  // An instance counts once, however many of the namespaces it reads.
  const failedBefore = new Set(own.filter(({ before }) => before === 'failed').map(nameOf)).size;
  return { ...row, documents, failedBefore, failingBefore: new Set(own.filter(wasFailing).map(nameOf)).size };
}

export function evidenceOf(finding: Finding): StoredEvidence {
  const { app, instance, state, cause, reason, sources, ageMs, checks } = finding;
  return {
    app,
    count: 1,
    instances: instance === '' ? [] : [instance],
    state,
    cause,
    reason,
    sources,
    ageMs: hasCrashed(finding) ? ageMs : undefined,
    checks: state === 'working' ? checks : undefined,
  };
}

/** Groups equal instances. The size of the result does not depend on the fleet. */
export function boundedEvidence(
  instances: readonly StoredEvidence[],
  ownApp: string,
  namespaces: number,
): readonly StoredEvidence[] {
  const rankOf = ({ state, app }: Evidence): number =>
    2 * mostUrgentFirst.indexOf(state) + Number(app !== ownApp);
  let names = Math.floor(namesMax / namespaces);
  const groups = merged(instances)
    .sort((a, b) => rankOf(a) - rankOf(b))
    .map((group, at) => {
      if (at >= groupsMax / namespaces) return anonymous(group);
      const listed = group.instances.slice(
        0,
        group.state === 'failed' || group.state === 'pending' ? Math.max(5, names) : 5,
      );
      names -= listed.length;
      return { ...group, instances: listed, reason: group.reason?.slice(0, reasonMax) };
    });
  return merged(groups);
}

/** The apps that the caller cannot view count without their names and reasons. */
export function shownEvidence(
  evidence: readonly StoredEvidence[],
  { isNamed, canView }: InstanceScope,
): readonly Evidence[] {
  return merged(
    evidence.map(({ sources = [], ...group }) =>
      group.app === undefined || !isNamed(group.app)
        ? anonymous(group)
        : { ...group, reason: group.reason && shownMessage(group.reason, sources, canView) },
    ),
  );
}

function anonymous({ state, cause, count, ageMs }: Evidence): Evidence {
  return { state, cause, count, instances: [], ageMs };
}

function merged(all: readonly StoredEvidence[]): StoredEvidence[] {
  const equal = Map.groupBy(all, (each) =>
    JSON.stringify([each.state, each.cause, each.app, each.reason, each.sources]),
  );
  return [...equal.values()].map((parts) => ({
    ...parts.reduce((newest, each) => ((each.ageMs ?? 0) < (newest.ageMs ?? 0) ? each : newest)),
    count: parts.reduce((sum, { count }) => sum + count, 0),
    instances: parts.flatMap(({ instances }) => instances).sort(),
    checks: mostChecks(parts),
  }));
}

function mostChecks(parts: readonly StoredEvidence[]): PassedChecks | undefined {
  const counts = checkKinds
    .map(
      (kind) => [kind, parts.reduce((most, { checks }) => Math.max(most, checks?.[kind] ?? 0), 0)] as const,
    )
    .filter(([, count]) => count > 0);
  return counts.length === 0 ? undefined : Object.fromEntries(counts);
}
