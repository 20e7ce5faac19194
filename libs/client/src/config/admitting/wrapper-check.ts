import { filter, firstValueFrom, map, startWith, Subject } from 'rxjs';
import { type JoinedWrapper } from '../../base/shared-report.js';
import { type DocumentView } from '../model/document-view.js';
import { documentsOf, inputsOf } from '../receiving/effective-document.js';
import { type RequestedNamespace } from './admission-state.js';
import { type ConfigReader } from './config-reader.js';
import { type Validators } from './validators.js';

/** Names the releases behind a view, in the same way in every process. A pinned view has only its namespace's name. */
export function identityOf(view: DocumentView): string {
  const inputs = inputsOf(view);
  const releases = documentsOf(inputs).map(
    ({ name, release: { head, gray = '' } }) => `${name}:${head.release}:${head.sha256}:${gray}`,
  );
  return inputs?.pinned === undefined ? `${inputs?.name} ${releases.join(' ')}` : inputs.name;
}

/**
 * Makes a client in the command of `conclave run` apply only releases that have passed the wrapper's checks.
 *
 * Invariant: the wrapper decides before it restarts the command, and without this client, so waiting cannot deadlock.
 */
export function awaitWrapperCheck(
  wrapper: JoinedWrapper,
  validators: Validators,
  reader: Pick<ConfigReader, 'asked' | 'retryRejected'>,
): void {
  const decided = new Subject<unknown>();
  let hasPassed = true;
  wrapper.decisions$.subscribe(decided);
  // A rejection can end with a release of a namespace that only the wrapper reads.
  decided.subscribe(() => hasPassed || reader.retryRejected());
  const validate = async (
    views: readonly DocumentView[],
    signal: AbortSignal,
  ): Promise<readonly string[]> => {
    const verdict$ = decided.pipe(
      startWith(undefined),
      map(() => (signal.aborted ? [] : verdictOn(views, wrapper, reader.asked))),
      filter((verdict) => verdict !== undefined),
    );
    hasPassed = false;
    const violations = await firstValueFrom(verdict$, { defaultValue: [] });
    // A fallback passes, but the release that it replaces is still rejected.
    const hasFallback = views.some((view) => inputsOf(view)?.source === 'cache');
    if (!signal.aborted) hasPassed = violations.length === 0 && !hasFallback;
    return violations;
  };
  validators.add(
    (documents, { purpose, signal }) =>
      purpose === 'release' ? validate([...documents.values()], signal) : [],
    { timeout: wrapper.decisionMs, countsAsCheck: false },
  );
}

/** Undefined while the wrapper has not decided. */
function verdictOn(
  views: readonly DocumentView[],
  wrapper: JoinedWrapper,
  asked: readonly RequestedNamespace[],
): readonly string[] | undefined {
  const { current = [], passed = [], rejected = [] } = wrapper.decisions$.value ?? {};
  // A release that this client keeps has passed earlier, although the wrapper may have moved on.
  const kept = asked.flatMap(({ accepted }) =>
    accepted && inputsOf(accepted)?.source === 'server' ? identityOf(accepted) : [],
  );
  const allowed = new Set([...current, ...passed, ...kept]);
  const open = views.filter((view) => {
    const { name = '', source } = inputsOf(view) ?? {};
    const isChecked = source === 'server' && wrapper.namespaces.includes(name) && !allowed.has(name);
    return isChecked && !allowed.has(identityOf(view));
  });
  if (open.length === 0) return [];
  return open.every((view) => rejected.includes(identityOf(view)))
    ? ['conclave run has rejected this release; see its log']
    : undefined;
}
