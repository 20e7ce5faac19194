import { refText } from '@conclave/config-model';
import { exitCodes } from '../../exit-codes.js';
import { warnOfRelease } from '../reading/declared-command.js';
import { preflightLines } from './preflight-flags.js';
import { type ConfigSession } from '../base/session.js';
import { isBlocked, withheldLines } from './withheld-changes.js';
import { namespaceOf } from '../base/words.js';

/** `conclave config check`: validates drafts on running instances without releasing. Returns the exit code. */
export async function check(
  session: ConfigSession,
  refs: readonly string[],
  { connect, again }: { readonly connect?: boolean; readonly again?: boolean },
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
    preflight: { block: true, connect, again },
  });
  const { preflight, skipped = [] } = outcome;
  session.show(outcome, () => [
    ...skipped.map((name) => `unchanged  ${refText(name)} in '${env}': nothing to check`),
    ...withheldLines(outcome),
    ...(preflight === undefined ? [] : preflightLines(preflight)),
  ]);
  warnOfRelease(session, outcome);
  return isBlocked(outcome) ? exitCodes.blocked : exitCodes.done;
}
