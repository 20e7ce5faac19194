import { blamedDocuments, isFailedVerdict, type Verdict } from '@conclave/center-api';
import { formatRef, type NamespaceRef, refText } from '@conclave/config-model';
import { type ConfigSession } from '../base/session.js';

/**
 * The verdicts that a waiting command repeats when it has nothing to release, so that the rerun of a failed or
 * cancelled pipeline does not pass. Failures come first.
 */
export async function currentVerdicts(
  session: ConfigSession,
  refs: readonly NamespaceRef[],
): Promise<readonly Verdict[]> {
  const found = await Promise.all(refs.map((ref) => currentVerdict(session, ref)));
  const byRelease = new Map(
    found
      .filter((verdict) => verdict !== undefined)
      .map((verdict) => [
        verdict.documents.map((each) => `${formatRef(each)} ${each.release}`).join(),
        verdict,
      ]),
  );
  return [...byRelease.values()].sort(
    (a, b) => Number(isFailedVerdict(b.state)) - Number(isFailedVerdict(a.state)),
  );
}

/** Undefined if the verdict says nothing about the namespace's current values. */
async function currentVerdict(
  { center, env, terminal }: ConfigSession,
  ref: NamespaceRef,
): Promise<Verdict | undefined> {
  const verdict = await center.verdict({ ...ref, env });
  if (verdict === undefined || verdict.state === 'superseded') return undefined;
  const isRef = (each: NamespaceRef): boolean => formatRef(each) === formatRef(ref);
  if (verdict.rollback?.documents.some(isRef) === true) {
    const { release } = verdict.documents.find(isRef)!;
    terminal.tell(
      `warning: release ${release} of ${refText(ref)} has failed and was rolled back, so its changes are not current`,
    );
    return undefined;
  }
  if (verdict.cleared !== undefined) return verdict;
  if (verdict.laterFailure !== undefined)
    return (await center.progress({ ...ref, env })).hasObservedFailure === true ? verdict : undefined;
  if (!isFailedVerdict(verdict.state)) return verdict;
  const blamed = blamedDocuments(verdict);
  const areCurrent = blamed.map(
    async (each) => (await center.namespace({ ...each, env })).current?.release === each.release,
  );
  return blamed.some(isRef) && !(await Promise.all(areCurrent)).includes(false) ? verdict : undefined;
}
