import {
  hasValidatorExit,
  hiddenApp,
  type MergedPreflightGroup,
  mergedPreflightGroups,
  type NotCheckedReason,
  type Preflight,
  type PreflightGroup,
  type PreflightOptions,
  type PreflightResource,
  type ReleaseOutcome,
} from '@conclave/center-api';
import { type Command } from 'commander';
import { UsageError } from '../../exit-codes.js';
import { type Terminal } from '../../terminal.js';
import { visible } from '../../table.js';
import { counted } from '../base/changes.js';
import { startupReadText } from './outcome-text.js';

export interface PreflightFlags {
  readonly check?: boolean;
  readonly overrideCheck?: string;
  readonly acknowledge?: readonly string[];
}

const reasons: Readonly<Record<NotCheckedReason, string>> = {
  unsupported: "the instances are unsupported, or may not read their app's whole prefix",
  'no-response': 'no instance responded in time',
  'no-validators': 'no config class or validator reads these namespaces',
  'not-shared': 'the app may not read these namespaces',
  limit: 'too many apps read these namespaces',
  failed: 'the check could not be written to the store',
};

const untried: Readonly<Record<NonNullable<PreflightResource['reason']>, string>> = {
  'not-requested':
    'a release tries it in production or with --check, and so does `check --connect` where no approval is needed',
  'not-permitted': 'a release tries it after any approval, in production or with --check',
  'other-app': "its values come from another app's namespace",
  timeout: 'the attempt timed out',
  'no-response': 'the instance did not respond in time',
};

export function preflightArguments(command: Command): Command {
  const effect = 'let one instance per build try its resources with the values first, as in production';
  const exception = '; has no effect on a return to the previous release, which must not wait';
  return overrideArguments(
    command.option('--check', effect + (command.name() === 'rollback' ? exception : '')),
  );
}

export function overrideArguments(command: Command): Command {
  return command
    .option(
      '--override-check <reason>',
      'continue despite rejections, misspelled keys or silence; the audit log records the reason',
    )
    .option(
      '--acknowledge <app>',
      `continue despite rejections by this other app, or by those that you cannot view with ${hiddenApp}; repeatable`,
      (app, apps?: string[]) => [...(apps ?? []), app],
    );
}

/** Undefined without flags. @throws UsageError for an empty reason. */
export function preflightOptions({
  check,
  overrideCheck,
  acknowledge,
}: PreflightFlags): PreflightOptions | undefined {
  if (overrideCheck?.trim() === '')
    throw new UsageError('--override-check needs a reason; nothing was changed');
  if (check !== true && overrideCheck === undefined && acknowledge === undefined) return undefined;
  return { block: check, override: overrideCheck, acknowledge };
}

export function preflightLines({ state, groups }: Preflight): readonly string[] {
  if (groups.length === 0) return ['preflight: not checked: no running instance reads these namespaces'];
  return [`preflight: ${state.replace('-', ' ')}`, ...mergedPreflightGroups(groups).flatMap(groupLines)];
}

/** One line where possible, for a check that another flag has implied. */
function briefLines(preflight: Preflight): readonly string[] {
  const groups = mergedPreflightGroups(preflight.groups);
  const lines = groups.flatMap(groupLines).map((line) => line.trim());
  if (groups.length === 1) return [`preflight: ${lines.join('; ')}`];
  const hasNotes = lines.length > groups.length || groups.some(({ state }) => state !== 'passed');
  return preflightLines(preflight).slice(0, hasNotes ? undefined : 1);
}

/** These apps may read the namespaces directly, without an effective change. The reach counts hidden ones. */
export function affectedAppLines(preflight: Preflight | undefined): readonly string[] {
  const apps = new Set(
    preflight?.groups.filter(({ isOtherApp, app }) => isOtherApp && app !== hiddenApp).map(({ app }) => app),
  );
  return [...apps].map((app) => `affects  ${app}: it uses these namespaces, so its values can change too`);
}

function groupLines({
  app,
  apps,
  hiddenApps,
  build,
  instances,
  state,
  reason,
  isRequired,
  violations,
  restartKeys,
  canRestart,
  startupKeys,
  uncheckedKeys,
  resources = [],
  ...group
}: MergedPreflightGroup): readonly string[] {
  const blocking = state === 'rejected' || isRequired === true ? ` (${(apps ?? [app]).join(', ')})` : '';
  const several =
    hiddenApps === undefined
      ? apps && counted(apps.length, 'app')
      : `${counted(hiddenApps, 'app')} that you cannot view`;
  const subject = several === undefined ? app : several + blocking;
  const name = build === undefined ? subject : `${subject}, build ${build}`;
  const isHidden = state === 'rejected' && !violations.some(({ isNew }) => isNew);
  return [
    `  ${state.replace('-', ' ')}  ${name}, ${instances === 0 ? 'declared keys' : counted(instances, 'instance')}${reason ? `: ${reasons[reason]}` : ''}`,
    ...(isRequired === true ? ['    preflight is enforced, so this needs an override'] : []),
    ...violations.map(
      ({ namespace, message, isNew }) =>
        `    ${namespace === undefined ? '' : `${namespace}: `}${message}${isNew ? '' : ' (also in the current release)'}`,
    ),
    ...(isHidden
      ? [`    only viewers of ${several === undefined ? app : 'these apps'} can see the message`]
      : []),
    ...instanceLines({ ...group, violations }),
    ...resources.flatMap(resourceLines),
    ...(restartKeys === undefined
      ? []
      : [`    ${restartText(restartKeys)}`, `    ${restartNote(canRestart)}`]),
    ...(startupKeys === undefined ? [] : [`    warning: ${startupReadText(pathsText(startupKeys))}`]),
    ...(uncheckedKeys === undefined
      ? []
      : [`    not validated: no config class or validator covers ${pathsText(uncheckedKeys)}`]),
  ];
}

/** Points to the instance whose log has the cause. */
function instanceLines({
  isRemembered,
  begunBy,
  checkedBy,
  violations,
}: Pick<PreflightGroup, 'isRemembered' | 'begunBy' | 'checkedBy' | 'violations'>): readonly string[] {
  if (isRemembered === true)
    return [
      '    see its log; `conclave config check --again` repeats the check, which can end another instance',
    ];
  if (begunBy !== undefined)
    return [`    ${visible(begunBy)} began the check, so no other instance gets these values; see its log`];
  return hasValidatorExit({ violations })
    ? checkedBy.map(
        (name) => `    the validator's output is in the log of ${visible(name)}, which keeps running`,
      )
    : [];
}

/** A rejection has a violation instead. */
function resourceLines({ name, state, reason }: PreflightResource): readonly string[] {
  if (state === 'passed') return [`    connected: ${visible(name)}`];
  return reason === undefined ? [] : [`    not checked: ${visible(name)}: ${untried[reason]}`];
}

function pathsText(keys: readonly { readonly path: string }[]): string {
  return visible([...new Set(keys.map(({ path }) => path))].join(', '));
}

function restartNote(canRestart = false): string {
  return canRestart
    ? 'these instances restart automatically'
    : 'without `conclave run --restart`, a value that needs a restart has no automatic rollback';
}

function restartText(keys: NonNullable<PreflightGroup['restartKeys']>): string {
  const paths = pathsText(keys);
  return paths === ''
    ? 'restart needed'
    : `restart needed for ${paths}, where an instance started with another value`;
}

/** Prints the result to standard error. Without flags it prints only rejections, restarts, resources, silence, and what enforcement has not checked. */
export function reportPreflight(
  terminal: Pick<Terminal, 'tell'>,
  { preflight }: Pick<ReleaseOutcome, 'preflight'>,
  options: PreflightOptions | undefined,
  { isBrief = false } = {},
): void {
  if (preflight === undefined) return;
  const { state, isBlocked, isEnforced } = preflight;
  const needsRestart = preflight.groups.some(
    (group) => (group.restartKeys ?? group.startupKeys) !== undefined,
  );
  const isSilent = preflight.groups.some(({ reason }) => reason === 'no-response' || reason === 'failed');
  const hasResources = preflight.groups.some(({ resources = [] }) => resources.length > 0);
  const isNotable =
    isBlocked ||
    needsRestart ||
    isSilent ||
    hasResources ||
    state === 'rejected' ||
    (isEnforced === true && state !== 'passed');
  if (options === undefined && !isNotable) return;
  const lines = isBrief && !isNotable ? briefLines(preflight) : preflightLines(preflight);
  for (const line of lines) terminal.tell(line);
}
