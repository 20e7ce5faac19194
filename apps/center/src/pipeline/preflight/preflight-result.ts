import {
  CenterError,
  hiddenApp,
  hiddenAppCount,
  isBlocking,
  type NotCheckedReason,
  type Preflight,
  type PreflightGroup,
  type PreflightOptions,
  type PreflightViolation,
} from '@conclave/center-api';
import { hiddenMessage, refOf } from '../../fleet/instance/report-messages.js';
import { type RoleHolder } from '../../platform/namespace/sharing.js';
import { type Proposal } from '../publishing/candidate.js';
import { type GroupResponse } from './group-attempt.js';
import { HiddenApps } from './hidden-apps.js';
import { type InstanceGroup } from './instance-groups.js';
import { type QuoteMarker } from './quoted-namespaces.js';

/** The number of violations that an error message quotes. */
const quotedMax = 5;

/** The result of one group, with the details that the caller may view. */
export function groupResult(
  proposal: Proposal,
  { app, build, instances, targets, canRestart }: InstanceGroup,
  response: GroupResponse | NotCheckedReason,
  markQuotes: QuoteMarker,
): PreflightGroup {
  const { caller, env, documents } = proposal;
  const findings = findingsOf(targets.length === 0 ? 'unsupported' : response);
  return visibleGroup(caller, env, {
    app,
    isOtherApp: documents.every(({ id }) => id.app !== app),
    instances,
    ...(build === undefined ? {} : { build }),
    ...findings,
    ...(canRestart && findings.restartKeys && { canRestart }),
    // Without a response, the message is the center's own.
    violations: findings.checkedBy.length === 0 ? findings.violations : findings.violations.map(markQuotes),
  });
}

type Findings = Omit<PreflightGroup, 'app' | 'isOtherApp' | 'instances' | 'build'>;

export function findingsOf(response: GroupResponse | NotCheckedReason): Findings {
  if (typeof response === 'string')
    return { state: 'not-checked', reason: response, checkedBy: [], violations: [] };
  if (response.kind === 'silent') {
    const { kind: _kind, ...begun } = response;
    return { ...findingsOf('no-response'), ...begun };
  }
  if (response.kind === 'ended') {
    const { begunBy } = response;
    const message = `the instance ${begunBy} went missing after it began to check these values`;
    return {
      state: 'rejected',
      begunBy,
      isRemembered: true,
      checkedBy: [],
      violations: [{ message, isNew: true }],
    };
  }
  const { validators, violations, restartKeys, startupKeys = [], uncheckedKeys = [] } = response.verdict;
  const found = {
    checkedBy: [response.target.name],
    violations: distinct(violations),
    ...(restartKeys && { restartKeys: distinct(restartKeys) }),
    startupKeys: distinct(startupKeys),
  };
  if (violations.some(({ isNew }) => isNew)) return { state: 'rejected', ...found };
  if (validators > 0) return { state: 'passed', ...found, uncheckedKeys: distinct(uncheckedKeys) };
  return { state: 'not-checked', reason: 'no-validators', ...found };
}

function distinct<T>(items: readonly T[]): readonly T[] {
  return [...new Map(items.map((item) => [JSON.stringify(item), item])).values()];
}

/** A message may quote any value of its namespace. One without a namespace may quote all values of the app. */
export function visibleGroup(
  caller: RoleHolder,
  env: string,
  { build, begunBy, startupKeys = [], uncheckedKeys = [], ...group }: PreflightGroup,
): PreflightGroup {
  const { app } = group;
  const isViewer = caller.may('viewer', { env, app });
  const mayView = ({ namespace: name }: Pick<PreflightViolation, 'namespace'>): boolean => {
    const ref = name === undefined ? undefined : refOf(name);
    const own = ref?.app === app ? ref.namespace : undefined;
    return caller.may('viewer', { env, app, namespace: name === undefined ? '*' : own });
  };
  const canView = (name: string): boolean => {
    const ref = refOf(name);
    return ref !== undefined && caller.may('viewer', { env, ...ref });
  };
  const shown = (violation: PreflightViolation): PreflightViolation => {
    const { quoted: names = [], ...rest } = violation;
    return names.every(canView) ? violation : { ...rest, message: hiddenMessage };
  };
  const [read, unchecked] = [startupKeys.filter(mayView), uncheckedKeys.filter(mayView)];
  return {
    ...group,
    ...(isViewer && build !== undefined ? { build } : {}),
    ...(isViewer && begunBy !== undefined ? { begunBy } : {}),
    checkedBy: isViewer ? group.checkedBy : [],
    violations: group.violations.filter(mayView).map(shown),
    ...(group.restartKeys && { restartKeys: group.restartKeys.filter(mayView) }),
    ...(group.resources && { resources: group.resources.filter(mayView) }),
    ...(read.length > 0 && { startupKeys: read }),
    ...(unchecked.length > 0 && { uncheckedKeys: unchecked }),
  };
}

export function isSilent({ reason }: PreflightGroup): boolean {
  return reason === 'no-response' || reason === 'failed';
}

export function stateOf(groups: readonly PreflightGroup[]): Preflight['state'] {
  if (groups.some(({ state }) => state === 'rejected')) return 'rejected';
  const passed = groups.filter(({ state }) => state === 'passed').length;
  return passed === 0 ? 'not-checked' : passed === groups.length ? 'passed' : 'partly-checked';
}

/** The options of a proposal, with the names of the apps that `:hidden` acknowledges among these groups. */
export function namedOptions(
  { caller, env, preflight }: Proposal,
  groups: readonly PreflightGroup[] = [],
): PreflightOptions | undefined {
  return new HiddenApps(caller, env).named(preflight, groups.filter(isBlocking));
}

/** The blocking groups, except those that only lack a key, if the proposal has an audited reason for missing keys. */
export function obstacles(
  { allowMissingKeys = '' }: Proposal,
  groups: readonly PreflightGroup[],
): readonly PreflightGroup[] {
  const lacksOnlyKey = ({ violations }: PreflightGroup): boolean => {
    const added = violations.filter(({ isNew }) => isNew);
    return added.length > 0 && added.every(({ isDecryptionFailure }) => isDecryptionFailure);
  };
  return groups.filter(
    (group) => isBlocking(group) && !(allowMissingKeys.trim() !== '' && lacksOnlyKey(group)),
  );
}

/** The obstacles that the proposal neither overrides nor acknowledges. */
export function openObstacles(
  proposal: Proposal,
  groups: readonly PreflightGroup[],
): readonly PreflightGroup[] {
  const { override, acknowledge = [] } = namedOptions(proposal, groups) ?? {};
  if (override !== undefined) return [];
  return obstacles(proposal, groups).filter(
    ({ isOtherApp, app }) => !isOtherApp || !acknowledge.includes(app),
  );
}

function appsOf(groups: readonly PreflightGroup[]): string {
  const named = groups.flatMap(({ app, hiddenIndex }) => (hiddenIndex === undefined ? app : []));
  const count = hiddenAppCount(groups);
  const hidden = `${count} ${count === 1 ? 'app' : 'apps'} that you cannot view (${hiddenApp})`;
  return [...new Set(named), ...(count === 0 ? [] : [hidden])].join(', ');
}

/** @param open without the names of hidden apps. */
export function blockedError(open: readonly PreflightGroup[]): CenterError {
  const rejections = open.filter(({ state }) => state === 'rejected');
  const isOwn = open.some(({ isOtherApp }) => !isOtherApp);
  const subject = rejections.every(({ instances }) => instances === 0)
    ? 'the declared keys'
    : 'running instances';
  const [problem, fix, what] =
    rejections.length === 0
      ? uncheckedTexts(open)
      : [
          `${subject} of ${appsOf(rejections)} reject this release${quoted(rejections)}`,
          'correct the values',
          'rejection by',
        ];
  const remedy = isOwn ? 'override the check with a reason' : `acknowledge the ${what} ${appsOf(open)}`;
  return new CenterError({
    code: 'invalid',
    reason: isOwn ? 'preflight-rejected' : 'preflight-unacknowledged',
    message: `${problem}; nothing was released; ${fix}, or ${remedy}`,
  });
}

function uncheckedTexts(
  open: readonly PreflightGroup[],
): readonly [problem: string, fix: string, what: string] {
  const silent = open.filter(isSilent);
  return silent.length > 0
    ? [
        `preflight is enforced, and instances of ${appsOf(silent)} did not respond`,
        'retry when they run again',
        'silence of',
      ]
    : [
        'preflight is enforced, and reached its limit of size or time before it had checked every app',
        'release fewer or smaller namespaces',
        'unchecked apps',
      ];
}

function quoted(rejections: readonly PreflightGroup[]): string {
  const all = rejections.flatMap(({ violations }) => violations.filter(({ isNew }) => isNew));
  const messages = [
    ...new Set(all.map(({ namespace, message }) => (namespace ? `${namespace}: ${message}` : message))),
  ];
  const more = messages.length > quotedMax ? [`and ${messages.length - quotedMax} more`] : [];
  return messages.length === 0 ? '' : ` (${[...messages.slice(0, quotedMax), ...more].join('; ')})`;
}
