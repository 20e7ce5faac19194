import {
  type ApprovalDecision,
  type ApprovalRequest,
  type ApprovalReview,
  type ApprovalStep,
  attemptsOf,
  CenterError,
  decisionsOf,
  type EmergencyRestore,
  isFailedRolloutOf,
  type OutdatedCause,
  requestPreflightGroupsMax,
  type RestoreOutcome,
} from '@conclave/center-api';
import { type Actor, formatDuration, refText } from '@conclave/config-model';
import { type Command } from 'commander';
import { exitCodes } from '../../exit-codes.js';
import { tableLines } from '../../table.js';
import { changedSettingLines, changeLines, counted, effectiveLines } from '../base/changes.js';
import { type MakeCommand } from '../base/define-command.js';
import { requireEnv } from '../base/known-names.js';
import { requestInUrl, warnOfDependentRequests } from '../base/open-requests.js';
import { targetOf, withProductionDefaults } from './policy-flags.js';
import { affectedAppLines, preflightLines, reportPreflight } from './preflight-flags.js';
import { exceptionLines, secretText } from './restore-command.js';
import { summaryLine } from './rollout-lines.js';
import { type ConfigSession } from '../base/session.js';
import { restoredText } from './status-commands.js';
import { utcTime } from '../base/times.js';
import { announcePolicy, conclude } from './verdict-command.js';

const decisions = {
  approve: 'allow the change of a request once; you must not have edited or requested it',
  reject: 'reject a request, or revoke an unused approval',
  withdraw: 'withdraw your own request',
} as const;

const emergencyNote = 'emergency restores are allowed';

/** `conclave config approval`. Attempting a change in a protected environment creates its request. */
export function addApprovals(
  config: Command,
  make: MakeCommand,
  withEnv: (command: Command) => Command,
): void {
  const group = config.command('approval').description('protect environments, and review their requests');
  const withId = (command: Command): Command =>
    withEnv(command).argument('<id>', "request id, a unique prefix, or the request's link", (word) =>
      requestId(command, word),
    );
  make('enable', "require a second user's approval in an environment; needs root", protect(true), group)
    .argument('<env>', 'environment name')
    .option('--allow-emergency', 'let one releaser restore an earlier state without approval')
    .option('--no-allow-emergency', 'require approval for every restore');
  make('disable', 'stop requiring approval in an environment; needs root', protect(false), group).argument(
    '<env>',
    'environment name',
  );
  withEnv(
    make(
      'list',
      'list requests, unreviewed emergency restores, and releases that bypassed approval',
      list,
      group,
    ),
  );
  withId(make('show', 'show the change of a request', show, group));
  for (const action of ['approve', 'reject', 'withdraw'] as const) {
    withId(make(action, decisions[action], decide(action), group)).option(
      '-m, --message <text>',
      'comment for the requester and the audit log',
    );
  }
  withId(
    make('apply', 'apply an approved request; in production, a release waits for its verdict', apply, group),
  ).option(
    '--no-wait',
    'in production, exit without waiting for the verdict; automatic rollback still applies',
  );
  withEnv(make('review', "mark another user's emergency restore as reviewed", reviewEmergency, group))
    .argument('<id>', 'emergency restore id, or a unique prefix')
    .option('-m, --message <text>', 'comment for the audit log');
}

/** A link also selects its environment, unless `--env` is given. */
function requestId(command: Command, word: string): string {
  const linked = requestInUrl(word);
  if (linked !== undefined && command.getOptionValueSource('env') !== 'cli')
    command.setOptionValueWithSource('env', linked.env, 'link');
  return linked?.id ?? word;
}

const protect =
  (isProtected: boolean) =>
  async (
    session: ConfigSession,
    env: string,
    { allowEmergency }: { readonly allowEmergency?: boolean },
  ): Promise<void> => {
    const protection = await session.center.approvals.setProtected(env, isProtected, {
      allowsEmergency: allowEmergency,
    });
    session.show(protection, () => [
      `'${env}' is ${isProtected ? 'protected' : 'not protected'}`,
      ...(protection.allowsEmergency === true ? [emergencyNote] : []),
      ...(allowEmergency === false ? ['emergency restores are not allowed'] : []),
    ]);
  };

async function list(session: ConfigSession): Promise<void> {
  const { center, env } = session;
  const approvals = await center.approvals.list(env);
  if (!approvals.isProtected) await requireEnv(session, env);
  const rows = approvals.requests.map(({ id, state, kind, documents, requested: { by, at } }) => [
    id,
    state,
    kind,
    documents.map(refText).join(', '),
    by.name,
    utcTime(at),
  ]);
  session.show(approvals, () => [
    ...(rows.length > 0
      ? tableLines(['ID', 'STATE', 'KIND', 'NAMESPACES', 'REQUESTER', 'TIME (UTC)'], rows)
      : [approvals.isProtected ? `no requests in '${env}'` : `'${env}' is not protected`]),
    ...approvals.requests.flatMap(({ id, requested }) =>
      runLines(requested.by).map((line) => `${id}  ${line}`),
    ),
    ...approvals.unapproved.map(
      (each) => `unapproved  release ${each.release} of ${refText(each)} is current, and bypassed approval`,
    ),
    ...(approvals.allowsEmergency === true ? [emergencyNote] : []),
    ...(approvals.emergencies ?? []).flatMap(emergencyLines),
  ]);
  if (approvals.emergencies !== undefined)
    session.terminal.tell('check each emergency restore with `timeline APP`, then run `approval review ID`');
}

async function reviewEmergency(
  session: ConfigSession,
  id: string,
  { message: comment }: { readonly message?: string },
): Promise<void> {
  const emergency = await session.center.approvals.reviewEmergency({ env: session.env, id }, { comment });
  session.show(emergency, () => emergencyLines(emergency));
}

function emergencyLines({
  id,
  app,
  notRestored = [],
  releases,
  restoredTo,
  restored,
  reviewed,
}: EmergencyRestore): readonly string[] {
  const names = releases.map((each) => `${refText(each)} release ${each.release}`).join(', ');
  return [
    `${reviewed === undefined ? 'unreviewed' : 'reviewed'}  ${id}  emergency ${restoredText(restoredTo)}: ${names}`,
    `  restored by ${stepText(restored)}`,
    ...runLines(restored.by).map((line) => `  ${line}`),
    ...exceptionLines(app, { overrides: [], notRestored }).map((line) => `  ${line}`),
    ...(reviewed === undefined ? [] : [`  reviewed by ${stepText(reviewed)}`]),
  ];
}

function stepText({ by, at, comment }: ApprovalStep): string {
  return `${by.name}, ${utcTime(at)} UTC${comment === '' ? '' : `: ${comment}`}`;
}

function runLines({ run }: Actor): readonly string[] {
  return run === undefined ? [] : [`triggered by ${run.name} (${run.login}): ${run.url}`];
}

async function show(session: ConfigSession, id: string): Promise<void> {
  const review = await session.center.approvals.get({ env: session.env, id });
  session.show(review, () => reviewLines(review));
  if (review.state === 'pending' || review.state === 'approved') await warnOfFailedRollouts(session, review);
  if (review.state !== 'outdated') return;
  const causes = review.outdatedBy?.map(causeText).join('; ') || 'a draft or release has changed';
  session.terminal.tell(`outdated, because ${causes}`);
  session.terminal.tell(
    `a request keeps no copy of its changes; to request approval again, repeat the ${review.kind}`,
  );
}

async function warnOfFailedRollouts(session: ConfigSession, { documents }: ApprovalRequest): Promise<void> {
  const status = await session.center.incidents.status(session.env).catch((error: unknown) => {
    // The request has been shown, so a warning must not fail the command.
    if (!(error instanceof CenterError)) throw error;
  });
  for (const issue of status?.envs[0]?.issues ?? [])
    if (issue.kind === 'rollout' && isFailedRolloutOf(issue, documents))
      session.terminal.tell(`warning: this may repeat the change of rollout ${summaryLine(issue.rollout)}`);
}

function causeText({ change, by, ...name }: OutdatedCause): string {
  if (change === 'edited') return `${by} edited the draft of ${refText(name)}`;
  return change === 'released'
    ? `${refText(name)} has a newer release`
    : `the draft of ${refText(name)} was discarded, or is in a rollout`;
}

const decide =
  (action: keyof typeof decisions) =>
  async (
    session: ConfigSession,
    id: string,
    { message: comment }: { readonly message?: string },
  ): Promise<void> => {
    const review = await session.center.approvals[action]({ env: session.env, id }, { comment });
    session.show(review, () => reviewLines(review));
    if (action !== 'approve') return;
    await warnOfFailedRollouts(session, review);
    await warnOfApplying(session, review);
  };

async function warnOfApplying(
  session: ConfigSession,
  { kind, state, documents }: ApprovalRequest,
): Promise<void> {
  if (kind !== 'trial' && state === 'approved') await warnOfDependentRequests(session, documents);
}

/** Returns the exit code. */
async function apply(
  session: ConfigSession,
  id: string,
  { wait }: { readonly wait: boolean },
): Promise<number> {
  const request = await session.center.approvals.get({ env: session.env, id });
  await warnOfApplying(session, request);
  const target =
    request.kind === 'release' && wait ? targetOf(await withProductionDefaults(session, {})) : undefined;
  const result = await session.center.approvals.apply({ env: session.env, id });
  if ('preflight' in result) {
    // The approval has covered the override.
    reportPreflight(session.terminal, result, undefined);
    if (result.preflight?.state === 'rejected')
      session.terminal.tell('warning: the rejecting instances keep their previous values');
  }
  const lines = [
    `applied request ${id} to ${result.documents.map(refText).join(', ')} in '${result.env}'`,
    ...(isRestore(result) ? exceptionLines(result.documents[0]?.app ?? '', result) : []),
    ...('plan' in result
      ? [
          `started rollout ${result.id}; to follow it, run: conclave config rollout status ${result.id} --env ${result.env}`,
        ]
      : []),
  ];
  if (target !== undefined && 'policy' in result) {
    session.showLines(lines);
    return conclude(session, result, target);
  }
  if ('policy' in result) announcePolicy(session, result);
  session.show(result, () => lines);
  return exitCodes.done;
}

function isRestore(result: object): result is RestoreOutcome {
  return 'notRestored' in result;
}

function reviewLines(review: ApprovalReview): readonly string[] {
  const {
    id,
    kind,
    env,
    state,
    requested,
    editors,
    diffs,
    documents,
    rejections = [],
    releases = [],
  } = review;
  return [
    `${state}  ${kind} of ${documents.map(refText).join(', ')} in '${env}', request ${id}`,
    ...earlierAttemptLines(review),
    `requested by ${stepText(requested)}`,
    ...runLines(requested.by),
    ...(editors.length === 0 ? [] : [`edited by ${editors.join(', ')}`]),
    ...decisionsOf(review).map(decisionText),
    ...rejections
      .filter(({ request }) => request !== id)
      .map(
        (each) =>
          `the same changes were rejected as a ${each.kind} in request ${each.request} by ${stepText(each)}`,
      ),
    ...releases.map((each) => `applied as release ${each.release} of ${refText(each)}`),
    ...termLines(review),
    ...diffs.flatMap(({ changes, settings, instances, ...name }) => [
      `${refText(name)}, for ${counted(instances, 'instance')}`,
      ...changeLines(changes, Infinity),
      ...changedSettingLines(settings),
      ...(changes.length + settings.length === 0 ? ['  no value changes'] : []),
    ]),
    ...effectiveLines({ ...review, documents: diffs }, Infinity),
    ...(review.reach === undefined ? affectedAppLines(review.preflightResult) : []),
    ...(review.restoreNotes === undefined ? [] : exceptionLines(documents[0]!.app, review.restoreNotes)),
    ...(review.preflightResult === undefined ? [] : preflightLines(review.preflightResult)),
    ...(review.preflightResult?.groups.length === requestPreflightGroupsMax
      ? [`  a request keeps only the first ${requestPreflightGroupsMax} results, rejections first`]
      : []),
  ];
}

/** Ends with the heading of the current attempt. A request with a single attempt has no such lines. */
function earlierAttemptLines(request: ApprovalRequest): readonly string[] {
  const { earlierAttempts } = request;
  if (earlierAttempts === undefined) return [];
  return [
    ...earlierAttempts.flatMap(({ number, requested, decisions: steps, isApplied }) => [
      `attempt ${number}${isApplied ? ', applied' : ''}`,
      `  requested by ${stepText(requested)}`,
      ...steps.map((decision) => `  ${decisionText(decision)}`),
    ]),
    `attempt ${attemptsOf(request).at(-1)!.number}`,
  ];
}

function decisionText(decision: ApprovalDecision): string {
  return `${decision.state} by ${stepText(decision)}`;
}

const secretChoiceTexts = { keep: 'keeps the current secrets', restore: 'restores its secrets' } as const;

function termLines({
  documents,
  plan,
  target,
  restore,
  preflight,
  allowMissingKeys,
  includeAborted,
  skipRollback,
  expectErrors,
  policy,
}: ApprovalRequest): readonly string[] {
  const labels = Object.entries(plan?.labels ?? {}).map(([name, values]) => `; ${name}=${values.join('|')}`);
  return [
    ...(restore
      ? [restoredText(restore.at)]
      : documents.map((each) => each.restores && `restores release ${each.restores} of ${refText(each)}`)),
    ...documents.map(({ secrets }) => secrets && secretChoiceTexts[secrets]),
    ...(restore?.secrets ?? []).map((secret) => `restores the secret ${secretText(secret)}`),
    target && `runs on ${target.app}/${target.instance}`,
    plan &&
      `steps ${plan.steps.join(',')}; bake ${formatDuration(plan.bakeMs)}; step deadline ${formatDuration(plan.deadlineMs)}${labels.join('')}${plan.manual ? '; manual promotion' : ''}`,
    preflight?.override && `overrides preflight: ${preflight.override}`,
    preflight?.acknowledge?.join(', ').replace(/^(?=.)/, 'accepts rejections by '),
    policy?.rollBack === true && 'rolls back on failure',
    policy?.bakeMs !== undefined && `bake ${formatDuration(policy.bakeMs)}`,
    skipRollback && `skips the automatic rollback: ${skipRollback}`,
    expectErrors && `expects errors, so failed work does not stop it: ${expectErrors}`,
    includeAborted && 'includes changes from an aborted rollout',
    allowMissingKeys && `allows missing secret keys: ${allowMissingKeys}`,
  ].filter((line): line is string => Boolean(line));
}
