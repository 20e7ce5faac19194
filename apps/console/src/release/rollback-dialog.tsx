import { CenterError, type PreflightOptions } from '@conclave/center-api';
import { type NamespaceRef } from '@conclave/config-model';
import { queryOptions, useMutation, useQuery } from '@tanstack/react-query';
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
import { undoneRelease } from './undone-release.js';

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
 * bring back a release that was rolled back or a secret that was replaced.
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
    onError: (failure, sent) => setReviewed(isPreflightFailure(failure) ? sent : undefined),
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
          confirm={(preflight) => mutate({ ...reviewed, preflight })}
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

/** If the history cannot be read, the user decides. */
function mayBringBack(request: Request): Promise<boolean> {
  return queries.fetchQuery(undoneQuery(request)).then(
    (undone) => undone !== null,
    () => true,
  );
}

function mayRestoreSecret(request: Request): Promise<boolean> {
  return queries.fetchQuery(restoredSecretsQuery(request)).then(
    (paths) => paths.length > 0,
    () => true,
  );
}

function undoneQuery(request: Request) {
  const { env, app, namespace, to } = request;
  const before = String(BigInt(releaseToUndo(request)) + 1n);
  return queryOptions({
    queryKey: ['release', env, app, namespace, 'undone', before, to],
    queryFn: async () => undoneRelease(await center().releases(request, { before, limit: 100 }), to) ?? null,
    staleTime: 0,
    retry: false,
  });
}

interface DialogProps {
  readonly request: Request;
  readonly name: string;
  readonly isProduction: boolean;
  readonly confirm: (preflight: PreflightOptions | undefined) => void;
  readonly onClose: () => void;
}

/** Its button does not wait for the dry run, because an undo must stay immediate during an incident. */
function RollbackDialog({ request, name, isProduction, confirm, onClose }: DialogProps): ReactElement {
  const { say, language } = useTexts();
  const { env, to } = request;
  const isProtected = useIsProtected(env);
  const [options, setOptions] = useState<PreflightOptions>({});
  const check = useDryRun((once) => center().rollback({ ...request, preflight: once, dryRun: true }), {
    queryKey: ['preflight', 'rollback', request],
  });
  const preflight = releaseOptions(check, options);
  const isBlocked = blockingGroups(check).length > 0;
  const undone: readonly NamespaceRef[] = check.data?.documents ?? [request];
  const returning = useQuery(undoneQuery(request)).data;
  const { data: secrets = [] } = useQuery(restoredSecretsQuery(request));
  // After an environment's automatic rollback, the center accepts only a target that was chosen in the history.
  const cannotReturn =
    Boolean(returning) && check.error instanceof CenterError && check.error.code === 'conflict';
  const action = returning ? 'redoConfirm' : 'rollBack';
  return (
    <Ask title={say(returning ? 'redoConfirmTitle' : 'undoConfirmTitle', { name, env })} onClose={onClose}>
      <div className="rollback">
        {returning && !cannotReturn && (
          <p className="notice" role="alert">
            {say('redoConfirmText', {
              name: `${request.app}/${request.namespace}`,
              number: returning.release,
              by: returning.by.release,
              time: exact(returning.by.releasedAt, language),
            })}
          </p>
        )}
        {secrets.length > 0 && !cannotReturn && (
          <p className="notice" role="alert">
            {say('undoRestoresSecrets', { paths: firstNames(say, secrets) })}
          </p>
        )}
        {to !== undefined && !returning && <p className="dim">{say('approvalRestores', { number: to })}</p>}
        {isProduction && to === undefined && <p className="dim">{say('undoConfirmText')}</p>}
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
        <Failure error={check.error} />
        {check.data !== undefined && <OutcomeChanges {...check.data} />}
        {isBlocked && <PreflightPanel query={check} hasInstances {...{ options, setOptions }} />}
        <div className="row">
          <button type="button" className="button" onClick={onClose}>
            {say('cancel')}
          </button>
          <WriteButton
            className="button primary"
            disabled={preflight === undefined || cannotReturn}
            onClick={() => confirm(preflight)}
          >
            {say(isBlocked ? 'preflightRollBackAnyway' : action)}
          </WriteButton>
        </div>
      </div>
    </Ask>
  );
}
