import {
  CenterError,
  type NotCheckedReason,
  type Preflight,
  type PreflightGroup,
  type PreflightOptions,
  type PreflightViolation,
} from '@conclave/center-api';
import { type Proposal } from '../publishing/candidate.js';
import { ownRef } from './app-candidates.js';
import { type Verdicts } from './check-exchange.js';
import { type InstanceGroup } from './instance-groups.js';

/** The number of violations that an error message quotes. */
const quotedMax = 5;

/** The result of one group, with the details that the caller may view. */
export function groupResult(
  proposal: Proposal,
  { app, build, instances, targets }: InstanceGroup,
  responses: Verdicts | NotCheckedReason,
): PreflightGroup {
  const { caller, env, documents } = proposal;
  const isViewer = caller.may('viewer', { env, app });
  const byInstance =
    typeof responses === 'string'
      ? []
      : [...responses].filter(([name]) => targets.some((target) => target.name === name));
  const verdicts = byInstance.map(([, verdict]) => verdict);
  const all = verdicts.flatMap(({ violations }) => violations);
  const violations = [...new Map(all.map((one) => [JSON.stringify(one), one])).values()];
  const isRejected = violations.some(({ isNew }) => isNew);
  const reason = isRejected ? undefined : notCheckedReason(targets, responses, verdicts);
  return {
    app,
    isOtherApp: documents.every(({ id }) => id.app !== app),
    instances,
    state: isRejected ? 'rejected' : reason === undefined ? 'passed' : 'not-checked',
    ...(reason === undefined ? {} : { reason }),
    ...(isViewer && build !== undefined ? { build } : {}),
    checkedBy: isViewer ? byInstance.map(([name]) => name).sort() : [],
    violations: violations.filter((violation) => mayView(proposal, app, violation)),
  };
}

function notCheckedReason(
  targets: InstanceGroup['targets'],
  responses: Verdicts | NotCheckedReason,
  verdicts: readonly { readonly validators: number }[],
): NotCheckedReason | undefined {
  if (targets.length === 0) return 'unsupported';
  if (typeof responses === 'string') return responses;
  if (verdicts.length === 0) return 'no-response';
  return verdicts.some(({ validators }) => validators > 0) ? undefined : 'no-validators';
}

/** A message may quote any value of its namespace. One without a namespace may quote all values of the app. */
function mayView({ caller, env }: Proposal, app: string, { namespace: name }: PreflightViolation): boolean {
  return caller.may('viewer', {
    env,
    app,
    namespace: name === undefined ? '*' : ownRef(app, name)?.namespace,
  });
}

export function stateOf(groups: readonly PreflightGroup[]): Preflight['state'] {
  if (groups.some(({ state }) => state === 'rejected')) return 'rejected';
  const passed = groups.filter(({ state }) => state === 'passed').length;
  return passed === 0 ? 'not-checked' : passed === groups.length ? 'passed' : 'partly-checked';
}

/** The rejections that are neither overridden nor acknowledged. */
export function openRejections(
  groups: readonly PreflightGroup[],
  { override, acknowledge = [] }: PreflightOptions,
): readonly PreflightGroup[] {
  if (override !== undefined) return [];
  return groups.filter(
    ({ state, isOtherApp, app }) => state === 'rejected' && !(isOtherApp && acknowledge.includes(app)),
  );
}

export function blockedError(rejections: readonly PreflightGroup[]): CenterError {
  const apps = [...new Set(rejections.map(({ app }) => app))].join(', ');
  const all = rejections.flatMap(({ violations }) => violations.filter(({ isNew }) => isNew));
  const messages = [
    ...new Set(all.map(({ namespace, message }) => (namespace ? `${namespace}: ${message}` : message))),
  ];
  const more = messages.length > quotedMax ? [`and ${messages.length - quotedMax} more`] : [];
  const detail = messages.length === 0 ? '' : ` (${[...messages.slice(0, quotedMax), ...more].join('; ')})`;
  const isOwn = rejections.some(({ isOtherApp }) => !isOtherApp);
  const remedy = isOwn ? 'override the check with a reason' : `acknowledge the rejection by ${apps}`;
  return new CenterError({
    code: 'invalid',
    reason: isOwn ? 'preflight-rejected' : 'preflight-unacknowledged',
    message: `running instances of ${apps} reject this release${detail}; nothing was released; correct the values, or ${remedy}`,
  });
}
