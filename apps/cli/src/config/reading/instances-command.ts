import {
  CenterError,
  type Instance,
  type InstanceNamespace,
  instanceProblems,
  reportedVersion,
  runningVersion,
} from '@conclave/center-api';
import { lateStartOf, refText, rolloutOfRule } from '@conclave/config-model';
import { tableLines } from '../../table.js';
import { type WallClock } from '../../terminal.js';
import { counted, namesText } from '../base/changes.js';
import { requireApp } from '../base/known-names.js';
import { type ConfigSession } from '../base/session.js';
import { exactTime } from '../base/times.js';

interface InstancesOptions {
  readonly missing?: boolean;
  readonly rejectedLogins?: boolean;
}

/** `conclave config instances`. Scripts take each JSON entry for a running instance, so missing ones need a flag there. */
export async function instances(
  session: ConfigSession,
  app: string | undefined,
  { missing = false, rejectedLogins = false }: InstancesOptions,
): Promise<void> {
  const { center, env, terminal, isJson } = session;
  if (rejectedLogins) return listRejectedLogins(session, app);
  const found = await center.instances(env, app, missing || !isJson ? { missing: true } : {});
  if (found.length === 0) await requireApp(session, app);
  session.show(found, () =>
    tableLines(
      ['INSTANCE', 'APP', 'ADDRESS', 'NAMESPACES', 'STATE'],
      found.map((each) => [
        each.instance,
        each.app,
        each.address ?? '',
        each.namespaces.map(runningText).join(', '),
        stateText(each, terminal.wallClock),
      ]),
    ),
  );
  if (!isJson) await warnOfRejectedLogins(session, app);
}

/** Every state that applies, the most urgent first. */
export function stateText(instance: Instance, clock: WallClock): string {
  const { state, health, missingSince } = instance;
  const reason = health?.reason === undefined ? '' : ` (${health.reason})`;
  if (missingSince !== undefined) return `missing since ${exactTime(missingSince, clock)}${reason}`;
  const error = instance.namespaces.find((each) => each.state === 'rejected')?.error;
  const isLate = lateStartOf(health) !== undefined;
  const phase = instance.phase ?? (isLate ? 'starting' : undefined);
  const notes: Readonly<Record<string, string>> = {
    starting: isLate ? reason : '',
    unsupported: ` (SDK ${instance.sdk}; upgrade @conclave/client)`,
    unhealthy: reason,
    rejected: error ? ` (${error})` : '',
  };
  return [...new Set([...(phase ? [phase] : []), state, ...instanceProblems(instance)])]
    .map((each) => each.replaceAll('-', ' ') + (notes[each] ?? ''))
    .join(', ');
}

async function listRejectedLogins(session: ConfigSession, app: string | undefined): Promise<void> {
  const { center, env, terminal } = session;
  const result = await center.incidents.rejectedLogins(env, app);
  if (result.logins.length === 0) await requireApp(session, app);
  const rows = result.logins.map((login) => [
    login.token,
    login.app,
    String(login.count),
    exactTime(login.firstAt, terminal.wallClock),
    exactTime(login.lastAt, terminal.wallClock),
    login.addresses.join(', '),
  ]);
  session.show(result, () =>
    rows.length > 0
      ? tableLines(['TOKEN', 'APP', 'COUNT', 'FIRST', 'LAST', 'ADDRESSES'], rows)
      : [
          result.isRecorded
            ? `no rejected logins in '${env}'`
            : 'a standalone config center cannot record rejected logins',
        ],
  );
}

/** An instance that cannot log in has no report, so the table alone would hide it. */
async function warnOfRejectedLogins(
  { center, env, terminal }: ConfigSession,
  app: string | undefined,
): Promise<void> {
  const result = await center.incidents.rejectedLogins(env, app).catch((error: unknown) => {
    if (!(error instanceof CenterError)) throw error;
    terminal.tell(`warning: cannot check for rejected logins: ${error.message}`);
  });
  for (const { token, app: owner, count, lastAt, addresses } of result?.logins ?? []) {
    const origin = addresses.length === 0 ? '' : ` from ${addresses.join(', ')}`;
    terminal.tell(
      `warning: ${counted(count, 'rejected login')} with token ${token} of ${owner}${origin}, ` +
        `last at ${exactTime(lastAt, terminal.wallClock)}; check the token that is deployed there`,
    );
  }
}

function runningText(running: InstanceNamespace): string {
  const { app, namespace, state, trial, awaitsRestart, changedSinceStartup, outcome } = running;
  const { overridden = [], extends: bases = [], causes = [] } = running;
  const [reported, kept] = [reportedVersion(running), runningVersion(running)];
  const involvesBase = causes.some((each) => each.app !== app || each.namespace !== namespace);
  const releases = causes.map((each) => `${refText(each)} ${each.release}`).join(' and ');
  const cause = state === 'rejected' && involvesBase ? ` because of ${releases}` : '';
  const notes = [
    ...(state === 'applied' ? [] : [state === 'missing' ? 'no release received' : state + cause]),
    ...(outcome === undefined || outcome.state === 'working' ? [] : [outcome.state.replace('-', ' ')]),
    ...(outcome === undefined && state === 'applied' ? ['unconfirmed'] : []),
    ...(kept === undefined || kept === reported ? [] : [`runs ${kept}`]),
    ...(awaitsRestart === undefined ? [] : [`restart needed for ${awaitsRestart.join(', ')}`]),
    ...(changedSinceStartup === undefined
      ? []
      : [`may need a restart for ${changedSinceStartup.join(', ')}`]),
    ...(overridden.length === 0 ? [] : [`local override of ${namesText(overridden)}`]),
    ...(trial === undefined ? [] : [selectionText(trial)]),
    ...bases.flatMap((base) => (base.outcome?.state === 'failed' ? `${refText(base)}: failed` : [])),
    ...bases.flatMap((base) =>
      base.trial === undefined ? [] : `${refText(base)}: ${selectionText(base.trial)}`,
    ),
  ];
  const name = reported === '0' ? namespace : `${namespace} ${reported}`;
  return `${name}${notes.length === 0 ? '' : ` (${notes.join('; ')})`}`;
}

/** A rollout selects its canaries with a rule that is named like a trial. */
function selectionText(trial: string): string {
  const rollout = rolloutOfRule(`trial:${trial}`);
  return rollout === undefined ? 'trial' : `canary of rollout ${rollout}`;
}
