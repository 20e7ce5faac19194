import {
  CenterError,
  type FailureReason,
  type PreflightOptions,
  type RollbackSecrets,
} from '@conclave/center-api';
import { type NamespaceRef } from '@conclave/config-model';
import { useMutation, useQuery } from '@tanstack/react-query';
import { type ReactElement, useState } from 'react';
import { useIsProtected } from '../approval/approval-queries.js';
import { DependentRequests } from '../approval/draft-requests.js';
import { center, queries, read } from '../center.js';
import { firstNames } from '../home/fleet-lines.js';
import { Ask } from '../parts/ask.js';
import { Failure, Skeleton } from '../parts/failure.js';
import { OutcomeChanges } from '../parts/outcome-changes.js';
import { WriteButton } from '../parts/write-button.js';
import { blockingGroups, PreflightPanel, releaseOptions } from '../preflight/preflight-panel.js';
import { useDryRun } from '../preflight/use-dry-run.js';
import { isPreflightFailure } from '../preflight/use-preflight.js';
import { RolloutNotes } from '../rollout/rollout-links.js';
import { isActive, rolloutsQuery } from '../rollout/rollout-queries.js';
import { useTexts } from '../texts/texts.js';
import { exact } from '../texts/time.js';
import { restoredSecretsQuery } from './restored-secrets.js';
import { releaseToUndo, rollBack, type RollbackRequest as Request } from './roll-back.js';
import { SecretsChoice } from './secrets-choice.js';

interface RollbackOptions {
  /** The namespaces, for the title of the dialog. */
  readonly name: string;
  /** Skips the confirmation in production. */
  readonly isImmediate?: boolean;
  readonly onSuccess?: () => void;
}

interface Rollback {
  readonly start: () => void;
  readonly isPending: boolean;
  readonly isSuccess: boolean;
  readonly error: Error | null;
  readonly dialog: ReactElement | null;
}

/**
 * A rollback whose dialog opens in production, during a rollout, after preflight has blocked it, and when it would
 * bring back a release that was undone or a secret that was replaced.
 */
export function useRollback(
  request: Request,
  { name, isImmediate = false, onSuccess }: RollbackOptions,
): Rollback {
  // The dialog keeps its request, so that a release in the meantime causes a conflict instead of being undone.
  const [reviewed, setReviewed] = useState<Request>();
  // An environment that has not loaded yet may be production.
  const isProduction =
    useQuery(read.envs()).data?.find((env) => env.name === request.env)?.isProduction ?? true;
  const { mutate, isPending, isSuccess, error } = useMutation({
    mutationFn: rollBack,
    onMutate: () => setReviewed(undefined),
    onError: (failure, sent) =>
      setReviewed(isPreflightFailure(failure) || hasReason(failure, 'secrets-differ') ? sent : undefined),
    onSuccess: () => onSuccess?.(),
  });
  const unconfirmed = useMutation({
    mutationFn: async (sent: Request) => {
      const risks = await Promise.all([mayAbortRollout(sent), mayBringBack(sent), mayRestoreSecret(sent)]);
      if (risks.includes(true)) setReviewed(sent);
      else mutate(sent);
    },
  });
  const checked = { ...request, preflight: { block: true } };
  return {
    start: () => (isProduction && !isImmediate ? setReviewed(checked) : unconfirmed.mutate(checked)),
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
    .fetchQuery({ ...rolloutsQuery(env), staleTime: 0, retry: false })
    .catch(() => []);
  return rollouts.some((each) => isActive(each) && each.documents.some((document) => document.app === app));
}

/** Without a target, the center rejects a redo. If the dry run has no answer, the user decides. */
async function mayBringBack(request: Request): Promise<boolean> {
  if (request.to === undefined) return false;
  return center()
    .rollback({ ...request, seenRelease: releaseToUndo(request), dryRun: true })
    .then(
      ({ redo }) => redo !== undefined,
      (error: unknown) => !(error instanceof CenterError && error.code === 'conflict'),
    );
}

/** If the history cannot be read, the user decides. */
function mayRestoreSecret(request: Request): Promise<boolean> {
  return queries.fetchQuery(restoredSecretsQuery(request)).then(
    (paths) => paths.length > 0,
    () => true,
  );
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
  const { data: secrets = [] } = useQuery(restoredSecretsQuery(request));
  const needsChoice = hasReason(check.error, 'secrets-differ');
  const isRejected = hasReason(check.error, 'redo');
  const isReady = !isRejected && !needsChoice && (to === undefined || !check.isPending);
  const action = returning ? 'redoConfirm' : 'rollBack';
  return (
    <Ask title={say(returning ? 'redoConfirmTitle' : 'undoConfirmTitle', { name, env })} onClose={onClose}>
      <div className="rollback">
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
            {say('undoRestoresSecrets', { paths: firstNames(say, secrets) })}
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
