import {
  type AppPath,
  CenterError,
  type CreateRestore,
  type NotRestored,
  type RestoreNotes,
  type RestoreOutcome,
} from '@conclave/center-api';
import { type NamespaceRef, refText } from '@conclave/config-model';
import { exitCodes, UsageError } from '../../exit-codes.js';
import { counted, pathName } from '../base/changes.js';
import { warnOfDependentRequests } from '../base/open-requests.js';
import { policyFields, targetOf } from './policy-flags.js';
import { affectedAppLines, preflightOptions, reportPreflight } from './preflight-flags.js';
import { type PublishOptions } from './release-commands.js';
import { documentLine, documentLines } from './release-lines.js';
import { type WaitTarget } from './release-progress.js';
import { type ConfigSession } from '../base/session.js';
import { exactTime, resolveTime } from '../base/times.js';
import { commandLine, shellWord } from '../base/words.js';
import { warnOfConflicts } from '../editing/conflicts.js';
import { conclude } from './verdict-command.js';

interface RestoreOptions extends PublishOptions {
  readonly to?: string;
  readonly before?: string;
  readonly secret?: readonly string[];
  readonly emergency?: string;
}

const reasons: Readonly<Record<NotRestored['reason'], string>> = {
  secret: 'the secret keeps its current value',
  'inherited-secret':
    "another app's secret is never copied, so the key gets its base's current secret, also in place of your own; ask the base's owner to roll that back",
  hidden: 'its base was private then, or is no longer shared',
  'cannot-remove': 'the format cannot hide an inherited key',
  'new-namespace': 'it had no release at that time',
  deleted: 'it is deleted; to include it, run `conclave config namespace restore` first',
  'other-app': 'it belongs to another app, and instances read it directly',
  rollout: 'its active rollout continues; to end it, run `conclave config rollout abort`',
  trial: 'its trial continues; to end it, cancel it in the console',
};

/** `conclave config restore`: prints the preview, and releases exactly that. Returns the exit code. */
export async function restore(session: ConfigSession, app: string, options: RestoreOptions): Promise<number> {
  const { center, terminal } = session;
  const target = targetOf(options);
  const request = requestOf(session, app, options);
  const preview = await center.incidents.restore({ ...request, dryRun: true });
  session.showLines(previewLines(app, preview));
  warnOfLogins(session, preview);
  await warnOfDependentRequests(session, preview.documents);
  if (options.dryRun === true || !hasEffect(preview)) {
    reportPreflight(terminal, preview, request.preflight);
    if (preview.documents.length > 0 && request.emergency === undefined)
      reportEmergencyPath(session, preview);
    return finish(session, app, preview, options.dryRun === true ? undefined : target);
  }
  const confirmed = { ...request, ...policyFields(options), seen: preview.state };
  const outcome = await center.incidents.restore(confirmed).catch((error: unknown) => {
    if (error instanceof CenterError && error.approval !== undefined) {
      reportEmergencyPath(session, preview);
      // A relative time would mean another restore by then.
      const time = exactTime(request.at, terminal.wallClock);
      terminal.tell(`after the approval, run \`approval apply\`, or repeat this command with --to ${time}`);
    }
    throw error;
  });
  reportPreflight(terminal, outcome, request.preflight);
  session.showLines(resultLines(app, outcome));
  await warnOfConflicts(session, outcome.documents);
  return finish(session, app, outcome, target);
}

function hasEffect({ documents, abortedRollouts = [], cancelledTrials = [] }: RestoreOutcome): boolean {
  return documents.length + abortedRollouts.length + cancelledTrials.length > 0;
}

/** An instance that runs a rollout or trial counts as up to date, so progress alone would hide that it was not restored. */
async function finish(
  session: ConfigSession,
  app: string,
  outcome: RestoreOutcome,
  target: WaitTarget | undefined,
): Promise<number> {
  const reverted = target === undefined ? [] : await revertedNamespaces(session, app, outcome);
  const code = await conclude(session, outcome, target, reverted);
  const continuing = outcome.notRestored.filter(({ reason }) => reason === 'rollout' || reason === 'trial');
  if (code !== exitCodes.done || target?.fraction !== 1 || continuing.length === 0) return code;
  session.terminal.tell(
    `some instances may not have the restored values, because a rollout or trial of ${continuing.map(refText).join(', ')} continues`,
  );
  return exitCodes.notApplied;
}

/** The app's namespaces that had a rollout or trial, and got no release. */
async function revertedNamespaces(
  { center, env }: ConfigSession,
  app: string,
  { documents, abortedRollouts = [], cancelledTrials = [] }: RestoreOutcome,
): Promise<readonly NamespaceRef[]> {
  const rollouts = abortedRollouts.length === 0 ? [] : await center.rollouts.list(env);
  const rolledOut = rollouts.flatMap(({ id, documents: refs }) => (abortedRollouts.includes(id) ? refs : []));
  const names = new Set([
    ...rolledOut.flatMap((ref) => (ref.app === app ? ref.namespace : [])),
    ...cancelledTrials.flatMap(({ namespaces }) => namespaces),
  ]);
  for (const { namespace } of documents) names.delete(namespace);
  return [...names].map((namespace) => ({ app, namespace }));
}

function requestOf(session: ConfigSession, app: string, options: RestoreOptions): CreateRestore {
  const { secret, emergency, message: comment = '' } = options;
  if (emergency?.trim() === '') throw new UsageError('--emergency needs a reason; nothing was changed');
  const [at, preflight] = [timeOf(session, options), preflightOptions(options)];
  return { env: session.env, app, at, comment, secrets: secret?.map(parseSecret), emergency, preflight };
}

function timeOf({ terminal }: ConfigSession, { to, before }: RestoreOptions): number {
  if (to !== undefined) return resolveTime(terminal, '--to', to);
  if (before !== undefined) return resolveTime(terminal, '--before', before) - 1;
  throw new UsageError(
    'pass --to TIME or --before TIME; nothing was changed; to undo the deletion of an app, use `conclave config app restore`',
  );
}

function parseSecret(text: string): AppPath {
  const [, namespace, path] = /^([^:]+):(.*)$/s.exec(text) ?? [];
  if (namespace === undefined || path === undefined)
    throw new UsageError('--secret needs namespace:path, such as main:db.password; nothing was changed');
  return { namespace: namespace.replaceAll(/%25|%3A/g, decodeURIComponent), path };
}

/** The value of `--secret`. */
export function secretText({ namespace, path }: AppPath): string {
  return `${namespace.replaceAll(/[%:]/g, encodeURIComponent)}:${path}`;
}

/** A plain user name returns, while its password keeps the current value. */
export function warnOfLogins(
  { terminal }: Pick<ConfigSession, 'terminal'>,
  { documents, notRestored }: RestoreOutcome,
): void {
  const paths = documents.flatMap(({ changes }) => changes.map(({ path }) => path));
  const names = paths.filter((path) => /(user(_?name)?|login|account|(client|key)_?id)$/i.test(path));
  if (names.length === 0 || !notRestored.some(({ reason }) => reason === 'secret')) return;
  terminal.tell(
    `warning: ${names.map(pathName).join(', ')} may no longer match a secret that keeps its current value; if so, set the current value again, as a secret`,
  );
}

function previewLines(app: string, preview: RestoreOutcome): readonly string[] {
  const { env, preflight } = preview;
  return [
    ...(hasEffect(preview) ? [] : [`unchanged  ${app} in '${env}': nothing to restore`]),
    ...documentLines(preview, 'would restore', Infinity),
    ...affectedAppLines(preflight),
    ...exceptionLines(app, preview),
  ];
}

/** Where the result differs from the earlier state, and the rollouts and trials that end. */
export function exceptionLines(
  app: string,
  { overrides, notRestored, abortedRollouts = [], cancelledTrials = [] }: RestoreNotes,
): readonly string[] {
  return [
    ...overrides.map(
      ({ namespace, path }) =>
        `override  ${refText({ app, namespace })} ${pathName(path)}: does not follow its base until you remove the override`,
    ),
    ...notRestored.map(({ path, reason, ...name }) => {
      const text = reasons[reason] ?? reason;
      if (path === undefined) return `not restored  ${refText(name)}: ${text}`;
      const hint = `; to restore it, add --secret ${shellWord(secretText({ ...name, path }))}`;
      return `not restored  ${refText(name)} ${pathName(path)}: ${text}${reason === 'secret' ? hint : ''}`;
    }),
    ...abortedRollouts.map((id) => `aborts  rollout ${id}; its changes return to the draft`),
    ...cancelledTrials.map(({ namespaces }) =>
      ['cancels  a trial', ...namespaces.map((namespace) => refText({ app, namespace }))].join('  '),
    ),
  ];
}

function resultLines(
  app: string,
  { env, documents, overrides, emergency, abortedRollouts = [], cancelledTrials = [] }: RestoreOutcome,
): readonly string[] {
  const command = (...words: readonly string[]): string => commandLine(['config', ...words, '--env', env]);
  return [
    ...documents.map((document) => documentLine(env, document, 'restored')),
    ...abortedRollouts.map((id) => `aborted  rollout ${id}`),
    ...(cancelledTrials.length === 0 ? [] : [`cancelled  ${counted(cancelledTrials.length, 'trial')}`]),
    ...(overrides.length === 0
      ? []
      : [`to see the overrides later, run: ${command('override', 'list', app)}`]),
    ...(emergency === undefined
      ? []
      : [
          `a second releaser must review this emergency restore: ${command('approval', 'review', emergency)}`,
        ]),
  ];
}

function reportEmergencyPath({ terminal }: ConfigSession, { emergencyPath }: RestoreOutcome): void {
  if (emergencyPath === undefined) return;
  const { isAvailable, obstacle } = emergencyPath;
  terminal.tell(
    isAvailable
      ? 'this restore needs approval, or --emergency REASON'
      : `this restore needs approval; --emergency is not available${obstacle ? `: ${obstacle}` : ''}`,
  );
}
