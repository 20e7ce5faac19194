import { type Preflight } from '@conclave/center-api';
import { refText } from '@conclave/config-model';
import { exitCodes } from '../../exit-codes.js';
import { warnOfRelease } from '../reading/declared-command.js';
import { preflightLines } from './preflight-flags.js';
import { type ConfigSession } from '../base/session.js';
import { isBlocked, withheldLines } from './withheld-changes.js';
import { namespaceOf } from '../base/words.js';

interface CheckOptions {
  readonly connect?: boolean;
  readonly again?: boolean;
  readonly includeOthers?: boolean;
}

/** `conclave config check`: validates drafts on running instances without releasing. Returns the exit code. */
export async function check(
  session: ConfigSession,
  refs: readonly string[],
  { connect, again, includeOthers }: CheckOptions,
): Promise<number> {
  const { center, env } = session;
  const documents = refs.map((ref) => {
    const { app, namespace } = namespaceOf(ref, env);
    return { app, namespace };
  });
  const outcome = await center.release({
    env,
    documents,
    dryRun: true,
    skipUnchanged: true,
    includeOthers,
    // A config center of 0.6.0 reports a rejection as blocking only with `block`.
    preflight: { block: true, connect, again },
  });
  const { preflight, skipped = [] } = outcome;
  session.show(outcome, () => [
    ...skipped.map((name) => `unchanged  ${refText(name)} in '${env}': nothing to check`),
    ...withheldLines(outcome),
    ...(preflight === undefined ? [] : preflightLines(preflight)),
  ]);
  warnOfRelease(session, outcome);
  if (isBlocked(outcome)) return exitCodes.blocked;
  if (!isUnanswered(preflight)) return exitCodes.done;
  session.terminal.tell(
    'instances are running, but none has responded, so the values were not checked; see `conclave config instances`, then check again',
  );
  return exitCodes.failed;
}

/** True if instances are running, and none has responded. */
export function isUnanswered(preflight: Preflight | undefined): boolean {
  const groups = preflight?.groups ?? [];
  const hasResponse = groups.some(({ reason }) => reason === undefined || reason === 'no-validators');
  return groups.length > 0 && !hasResponse;
}
