import { type CreateRollback, type PreflightOptions } from '@conclave/center-api';
import { type NamespaceRef } from '@conclave/config-model';
import { useMutation, useQuery } from '@tanstack/react-query';
import { type ReactElement, useState } from 'react';
import { useIsProtected } from '../approval/approval-queries.js';
import { DependentRequests } from '../approval/draft-requests.js';
import { center, queries, read } from '../center.js';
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
import { rollBack } from './roll-back.js';

type Request = CreateRollback & { readonly seenRelease: string };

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

/** A rollback whose dialog opens in production, during a rollout, and after preflight has blocked it. */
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
    mutationFn: async (sent: Request) => ((await mayAbortRollout(sent)) ? setReviewed(sent) : mutate(sent)),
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

interface DialogProps {
  readonly request: Request;
  readonly name: string;
  readonly isProduction: boolean;
  readonly confirm: (preflight: PreflightOptions | undefined) => void;
  readonly onClose: () => void;
}

/** Its button does not wait for the dry run, because an undo must stay immediate during an incident. */
function RollbackDialog({ request, name, isProduction, confirm, onClose }: DialogProps): ReactElement {
  const { say } = useTexts();
  const { env, to } = request;
  const isProtected = useIsProtected(env);
  const [options, setOptions] = useState<PreflightOptions>({});
  const check = useDryRun((once) => center().rollback({ ...request, preflight: once, dryRun: true }), {
    queryKey: ['preflight', 'rollback', request],
  });
  const preflight = releaseOptions(check, options);
  const isBlocked = blockingGroups(check).length > 0;
  const undone: readonly NamespaceRef[] = check.data?.documents ?? [request];
  return (
    <Ask title={say('undoConfirmTitle', { name, env })} onClose={onClose}>
      <div className="rollback">
        {to !== undefined && <p className="dim">{say('approvalRestores', { number: to })}</p>}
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
            disabled={preflight === undefined}
            onClick={() => confirm(preflight)}
          >
            {say(isBlocked ? 'preflightRollBackAnyway' : 'rollBack')}
          </WriteButton>
        </div>
      </div>
    </Ask>
  );
}
