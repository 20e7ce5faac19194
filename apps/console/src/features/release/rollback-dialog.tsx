import {
  CenterError,
  type FailureReason,
  type NumberedRelease,
  type PreflightOptions,
  type ReleaseOutcome,
  type RollbackSecrets,
} from '@conclave/center-api';
import { type NamespaceRef } from '@conclave/config-model';
import { useQuery } from '@tanstack/react-query';
import { type ReactElement, useState } from 'react';
import { useIsProtected } from '../../data/approval-queries.js';
import { readAnew } from '../../data/freshness.js';
import { useWrite } from '../../data/use-write.js';
import { DependentRequests } from '../approval/draft-requests.js';
import { center, queries, read } from '../../data/center.js';
import { isSame } from '../../data/taking.js';
import { NameList, nameOf } from '../../parts/review.js';
import { Ask } from '../../parts/ask.js';
import { Failure, Skeleton } from '../../parts/failure.js';
import { OutcomeChanges } from '../../parts/outcome-changes.js';
import { WriteButton } from '../../parts/write-button.js';
import { blockingGroups, PreflightPanel, releaseOptions } from '../preflight/preflight-panel.js';
import { useDryRun } from '../preflight/use-dry-run.js';
import { isPreflightFailure } from '../preflight/use-preflight.js';
import { RolloutNotes } from '../rollout/rollout-links.js';
import { isActive, rolloutsQuery } from '../../data/rollout-queries.js';
import { pathsText } from '../../parts/path-text.js';
import { useTexts } from '../../texts/texts.js';
import { exact } from '../../texts/time.js';
import { rollbackScopeQuery } from './rollback-scope.js';
import { releaseToUndo, rollBack, type RollbackRequest as Request } from './roll-back.js';
import { SecretsChoice } from './secrets-choice.js';

interface RollbackOptions {
  /** The namespaces, for the title of the dialog. */
  readonly name: string;
  /** Gets the release that the rollback has created in the requested namespace. */
  readonly onSuccess?: (created: NumberedRelease) => void;
}

interface Rollback {
  readonly start: () => void;
  readonly isPending: boolean;
  readonly isSuccess: boolean;
  readonly error: Error | null;
  readonly dialog: ReactElement | null;
}

/**
 * A rollback that asks first, unless it only undoes the current release of one namespace outside production. It also asks
 * during a rollout, after preflight has blocked it, and when it would bring back a secret that was replaced.
 */
export function useRollback(request: Request, { name, onSuccess }: RollbackOptions): Rollback {
  // The dialog keeps its request, so that a release in the meantime causes a conflict instead of being undone.
  const [reviewed, setReviewed] = useState<Request>();
  // An environment that has not loaded yet may be production.
  const isProduction =
    useQuery(read.envs()).data?.find((env) => env.name === request.env)?.isProduction ?? true;
  const { mutate, isPending, isSuccess, error } = useWrite({
    mutationFn: rollBack,
    onMutate: () => setReviewed(undefined),
    onError: (failure, sent) =>
      setReviewed(isPreflightFailure(failure) || hasReason(failure, 'secrets-differ') ? sent : undefined),
    onSuccess: ({ documents }, sent) => onSuccess?.(documents.find((each) => isSame(each, sent))!),
  });
  const unconfirmed = useWrite({
    mutationFn: async (sent: Request) => {
      const risks = await Promise.all([mayAbortRollout(sent), mayChangeOthers(sent), mayRestoreSecret(sent)]);
      if (risks.includes(true)) setReviewed(sent);
      else mutate(sent);
    },
  });
  const checked = { ...request, preflight: { block: true } };
  return {
    start: () =>
      isProduction || request.to !== undefined ? setReviewed(checked) : unconfirmed.mutate(checked),
    isPending: isPending || unconfirmed.isPending,
    isSuccess,
    error: reviewed === undefined ? error : null,
    dialog:
      reviewed === undefined ? null : (
        <RollbackDialog
          {...{ name, isProduction }}
          request={reviewed}
          confirm={(choices) => mutate({ ...reviewed, ...choices })}
          onClose={() => setReviewed(undefined)}
        />
      ),
  };
}

/** A rollback may include other namespaces of the app. If the list fails, the rollback must still be possible. */
async function mayAbortRollout({ env, app }: Request): Promise<boolean> {
  const rollouts = await queries
    .fetchQuery({ ...rolloutsQuery(env), ...readAnew, retry: false })
    .catch(() => []);
  return rollouts.some((each) => isActive(each) && each.documents.some((document) => document.app === app));
}

/** If the dry run has no result, the user decides. A conflict needs no question, because the rollback fails with it too. */
async function mayChangeOthers(request: Request): Promise<boolean> {
  try {
    const outcome = await center().rollback({
      ...request,
      seenRelease: releaseToUndo(request),
      dryRun: true,
    });
    return otherNames(request, changedBy(outcome)).length > 0 || (outcome.reach?.hiddenApps ?? 0) > 0;
  } catch (error) {
    return !(error instanceof CenterError && error.code === 'conflict');
  }
}

/** If the history cannot be read, the user decides. */
function mayRestoreSecret(request: Request): Promise<boolean> {
  return queries.fetchQuery({ ...rollbackScopeQuery(request), ...readAnew }).then(
    ({ secrets }) => secrets.length > 0,
    () => true,
  );
}

function changedBy({ documents, effective = [] }: ReleaseOutcome): readonly NamespaceRef[] {
  return [...documents, ...effective.filter(({ changes }) => changes.length > 0)];
}

function otherNames(own: NamespaceRef, changed: readonly NamespaceRef[]): readonly string[] {
  return [...new Set(changed.filter((each) => !isSame(each, own)).map(nameOf))];
}

function hasReason(error: unknown, reason: FailureReason): boolean {
  return error instanceof CenterError && error.reason === reason;
}

interface DialogProps {
  readonly request: Request;
  readonly name: string;
  readonly isProduction: boolean;
  readonly confirm: (choices: Pick<Request, 'preflight' | 'secrets'>) => void;
  readonly onClose: () => void;
}

/**
 * Without a target, its button does not wait for the dry run, because an undo must stay immediate during an incident.
 * With one, only the dry run shows whether that release was undone, or has other secrets.
 */
function RollbackDialog({ request, name, isProduction, confirm, onClose }: DialogProps): ReactElement {
  const { say, language } = useTexts();
  const { env, to } = request;
  const isProtected = useIsProtected(env);
  const [options, setOptions] = useState<PreflightOptions>({});
  const [choice, choose] = useState<RollbackSecrets | undefined>(request.secrets);
  const chosen = { ...request, secrets: choice };
  const check = useDryRun((once) => center().rollback({ ...chosen, preflight: once, dryRun: true }), {
    queryKey: ['preflight', 'rollback', chosen],
  });
  const preflight = releaseOptions(check, options);
  const isBlocked = blockingGroups(check).length > 0;
  const undone: readonly NamespaceRef[] = check.data?.documents ?? [request];
  const returning = check.data?.redo;
  const scope = useQuery(rollbackScopeQuery(request));
  const { secrets = [], namespaces = [] } = scope.data ?? {};
  const others = otherNames(request, check.data === undefined ? namespaces : changedBy(check.data));
  const needsChoice = hasReason(check.error, 'secrets-differ');
  const isRejected = hasReason(check.error, 'redo');
  const isReady = !isRejected && !needsChoice && !scope.isPending && (to === undefined || !check.isPending);
  const action = returning ? 'redoConfirm' : 'rollBack';
  return (
    <Ask title={say(returning ? 'redoConfirmTitle' : 'undoConfirmTitle', { name, env })} onClose={onClose}>
      <div className="rollback">
        {to === undefined && !isRejected && (
          <p>{say('undoRelease', { number: request.seenRelease, name: nameOf(request) })}</p>
        )}
        {others.length > 0 && !isRejected && (
          <div className="notice" role="alert">
            <NameList label={say('undoChangesOthers')} names={others} />
          </div>
        )}
        {returning && (
          <p className="notice" role="alert">
            {say('redoConfirmText', {
              name: `${request.app}/${request.namespace}`,
              number: returning.release,
              by: returning.undoneBy,
              time: exact(returning.undoneAt, language),
            })}
          </p>
        )}
        {to !== undefined && (needsChoice || choice !== undefined) && (
          <SecretsChoice number={to} secrets={choice} choose={choose} />
        )}
        {secrets.length > 0 && !isRejected && !needsChoice && choice !== 'keep' && (
          <p className="notice" role="alert">
            {say('undoRestoresSecrets', { paths: pathsText(secrets, say) })}
          </p>
        )}
        {to !== undefined && !returning && <p className="dim">{say('approvalRestores', { number: to })}</p>}
        {isProduction && to === undefined && !isRejected && <p className="dim">{say('undoConfirmText')}</p>}
        {isProtected && <p className="dim">{say('approvalRollback')}</p>}
        {[...new Set(undone.map(({ app }) => app))].map((app) => (
          <RolloutNotes
            key={app}
            {...{ env, app }}
            namespaces={undone.filter((each) => each.app === app).map(({ namespace }) => namespace)}
          />
        ))}
        <DependentRequests env={env} released={undone} />
        {check.isPending && <Skeleton rows={2} />}
        <Failure error={needsChoice ? null : check.error} />
        {check.data !== undefined && <OutcomeChanges {...check.data} />}
        {isBlocked && <PreflightPanel query={check} hasInstances {...{ options, setOptions }} />}
        <div className="row">
          <button type="button" className="button" onClick={onClose}>
            {say('cancel')}
          </button>
          <WriteButton
            className="button primary"
            disabled={preflight === undefined || !isReady}
            onClick={() => confirm({ preflight, secrets: choice })}
          >
            {say(isBlocked ? 'preflightRollBackAnyway' : action)}
          </WriteButton>
        </div>
      </div>
    </Ask>
  );
}
