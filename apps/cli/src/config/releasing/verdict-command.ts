import { CenterError, type ReleaseOutcome, type Verdict } from '@conclave/center-api';
import { type NamespaceRef, refText } from '@conclave/config-model';
import { exitCodes } from '../../exit-codes.js';
import { type ConfigSession } from '../base/session.js';
import { namespaceOf, positiveInteger } from '../base/words.js';
import { currentVerdicts } from './current-verdicts.js';
import { targetFor } from './policy-flags.js';
import { awaitCurrentReleases, type WaitResult } from './progress-wait.js';
import { type Awaited, type WaitTarget } from './release-progress.js';
import { attachCommand } from './verdict-lines.js';
import { awaitVerdict, showVerdict } from './verdict-wait.js';
import { isBlocked } from './withheld-changes.js';

/** `conclave config verdict`: waits for the verdict of a release, and returns the exit code of `--wait`. */
export async function verdict(
  session: ConfigSession,
  ref: string,
  { release }: { readonly release?: string },
): Promise<number> {
  const number = release === undefined ? undefined : positiveInteger('--release', release);
  const found = await session.center.verdict(namespaceOf(ref, session.env), number);
  if (found === undefined) {
    const message = `${number === undefined ? 'the current release' : `release ${number}`} of ${ref} has no verdict, because a rollout, an automatic rollback or an earlier version has published it; run \`conclave config instances\``;
    throw new CenterError({ code: 'not-found', message });
  }
  session.showLines(releaseLines(found));
  const result: WaitResult = { verdict: found };
  try {
    return await follow(session, found, targetFor(found.policy), result);
  } finally {
    session.show(result, () => []);
  }
}

/**
 * Waits for the result of a release, prints the JSON output, and returns the exit code.
 *
 * @param reverted further namespaces, whose instances must return to the current release.
 */
export async function conclude(
  session: ConfigSession,
  outcome: ReleaseOutcome,
  target: WaitTarget | undefined,
  reverted: readonly NamespaceRef[] = [],
): Promise<number> {
  const result: WaitResult = {};
  try {
    if (isBlocked(outcome)) return exitCodes.blocked;
    announcePolicy(session, outcome);
    session.showLines(
      (outcome.cleared ?? []).map(
        (each) => `cleared  the failure of release ${each.release} of ${refText(each)} in '${outcome.env}'`,
      ),
    );
    if (target === undefined) return exitCodes.done;
    if (target.isDefault === true && outcome.documents.some(({ instances }) => instances > 0))
      session.terminal.tell(
        `'${outcome.env}' is a production environment, so this command waits for the verdict, unless you add --no-wait`,
      );
    const code =
      outcome.revision === undefined
        ? await repeatVerdicts(session, outcome, target, result)
        : await follow(session, outcome, target, result);
    if (code !== exitCodes.done || reverted.length === 0) return code;
    return await awaitCurrentReleases(session, reverted, target, result);
  } finally {
    // A script needs the release numbers even when waiting fails.
    session.show({ ...outcome, ...result }, () => []);
  }
}

export function announcePolicy(
  { terminal }: ConfigSession,
  { env, revision, policy, documents: [first] }: ReleaseOutcome,
): void {
  if (revision === undefined || first === undefined || policy === undefined || policy.rollBack === 'never')
    return;
  const condition =
    policy.rollBack === 'default'
      ? `it breaks healthy instances of ${first.app}`
      : 'it breaks healthy instances';
  terminal.tell(
    `the config center rolls this release back if ${condition}; to follow it from anywhere, run: ${attachCommand(env, first)}`,
  );
}

async function follow(
  session: ConfigSession,
  awaited: Awaited,
  target: WaitTarget,
  result: WaitResult,
): Promise<number> {
  return showVerdict(session, await awaitVerdict(session, awaited, target), target, result);
}

async function repeatVerdicts(
  session: ConfigSession,
  { skipped = [] }: ReleaseOutcome,
  target: WaitTarget,
  result: WaitResult,
): Promise<number> {
  for (const current of await currentVerdicts(session, skipped)) {
    session.showLines(releaseLines(current));
    const code = await follow(session, current, target, result);
    if (code !== exitCodes.done) return code;
  }
  return exitCodes.done;
}

function releaseLines({ env, documents }: Verdict): readonly string[] {
  return documents.map((each) => `release ${each.release} of ${refText(each)} in '${env}'`);
}
