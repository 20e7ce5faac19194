import { CenterError, type Instance, type Trial } from '@conclave/center-api';
import { exitCodes, UsageError } from '../../exit-codes.js';
import { visible } from '../../table.js';
import { type ConfigSession } from '../base/session.js';
import { namespaceOf } from '../base/words.js';
import { checkTexts } from './evidence-text.js';

/** How often the state of the instance is checked. */
const lookEveryMs = 300;
/** The maximum number of instances that an error lists. */
const namedMax = 10;

/**
 * `conclave config try`: runs drafts on one instance until Ctrl C, or until the trial ends by itself. Returns
 * the exit code, which says whether the instance accepted the drafts.
 */
export async function tryOn(
  session: ConfigSession,
  refs: readonly string[],
  { on }: { readonly on: string },
): Promise<number> {
  const { center, env, terminal } = session;
  const documents = refs.map((ref) => {
    const { app, namespace } = namespaceOf(ref, env);
    return { app, namespace };
  });
  const { app, instance } = chosen(await center.instances(env), on, documents[0]?.app ?? '');
  const interrupted = terminal.interruption();
  let trial = await center.tryOn({ env, app, instance, documents });
  const { id } = trial;
  const deadline = terminal.now() + trial.until - trial.startedAt;
  terminal.tell(`trial started on ${instance} for up to ten minutes; press Ctrl+C to cancel it`);
  let printed = '';
  let isReachable = true;
  for (;;) {
    const lines = linesOf(trial);
    if (lines.join() !== printed) session.show(trial, () => lines);
    printed = lines.join();
    if (await Promise.race([interrupted, terminal.wait(lookEveryMs)])) {
      if (!(await cancel(session, trial))) break;
      terminal.tell(`trial canceled: ${instance} returns to the current release`);
      return exitCodeOf(trial);
    }
    try {
      const running = (await center.trials(env)).find((each) => each.id === id);
      if (running === undefined) break;
      trial = running;
      isReachable = true;
    } catch (error) {
      // The trial outlasts an election, so Ctrl+C must still cancel it afterwards.
      const isTransient = error instanceof CenterError && error.code === 'unavailable';
      if (!isTransient || terminal.now() >= deadline) throw error;
      if (isReachable) terminal.tell('waiting for the config center');
      isReachable = false;
    }
  }
  terminal.tell(`the trial has ended: ${instance} returns to the current release`);
  return exitCodeOf(trial);
}

/** Resolves to false if the trial had already ended. */
async function cancel({ center }: ConfigSession, trial: Trial): Promise<boolean> {
  try {
    await center.takeBack(trial);
    return true;
  } catch (error) {
    if (error instanceof CenterError && error.code === 'not-found' && error.reason === undefined)
      return false;
    throw error;
  }
}

/**
 * Finds the instance. @param on its name, or `app/instance` when several apps have that name. @throws
 * UsageError.
 */
function chosen(instances: readonly Instance[], on: string, ownApp: string): Instance {
  const named = instances.filter(({ app, instance }) => instance === on || `${app}/${instance}` === on);
  const found = named.length === 1 ? named[0] : named.find(({ app }) => app === ownApp);
  if (found !== undefined) return found;
  const others = named.length > 0 ? named : instances.filter(({ app }) => app === ownApp);
  const names = others.slice(0, namedMax).map(({ app, instance }) => visible(`${app}/${instance}`));
  const there =
    names.length === 0 ? `no instance of ${ownApp} is running` : `choose from ${names.join(', ')}`;
  throw new UsageError(`--on ${on} does not match exactly one instance; ${there}`);
}

const words = {
  applied: 'applied',
  pending: 'pending',
  rejected: 'rejected',
  unknown: 'sent, but the instance is unsupported; upgrade its @conclave/client',
} as const;

function linesOf({ documents, instance }: Trial): readonly string[] {
  return documents.map(({ app, namespace, state, checks, error, awaitsRestart, isOutdated }) => {
    const kept =
      awaitsRestart === undefined
        ? ''
        : `; not tried, because they apply only at a restart: ${visible(awaitsRestart.join(', '))}`;
    const why = error === undefined ? '' : `: ${visible(error)}`;
    const passed = checks === undefined ? '' : `; succeeded: ${checkTexts([checks]).join(', ')}`;
    const outdated = isOutdated === true ? '; the draft has changed since the trial began' : '';
    return `${visible(instance)}  ${app}/${namespace}  ${words[state]}${why}${passed}${kept}${outdated}`;
  });
}

function exitCodeOf({ documents }: Trial): number {
  const isTaken = documents.every(({ state }) => state === 'applied');
  return isTaken ? exitCodes.done : exitCodes.notApplied;
}
