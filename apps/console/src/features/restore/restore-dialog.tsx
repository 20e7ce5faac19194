import './restore.css';
import {
  type AppPath,
  CenterError,
  type CreateRestore,
  hasTerms,
  type PreflightOptions,
  type RestoreOutcome,
} from '@conclave/center-api';
import { keepPreviousData, useQuery } from '@tanstack/react-query';
import { type ReactElement, useEffect, useRef, useState } from 'react';
import { approvalsQuery, reloadApprovals } from '../../data/approval-queries.js';
import { useWrite } from '../../data/use-write.js';
import { DependentRequests } from '../approval/draft-requests.js';
import { center } from '../../data/center.js';
import { type AppName } from '../../data/home-queries.js';
import { Ask } from '../../parts/ask.js';
import { Failure, Skeleton, useReasonText } from '../../parts/failure.js';
import { CommentField } from '../../parts/override-field.js';
import { WriteButton } from '../../parts/write-button.js';
import { blockingGroups, PreflightPanel, releaseOptions } from '../preflight/preflight-panel.js';
import { type DryRun, useDryRun } from '../preflight/use-dry-run.js';
import { useTexts } from '../../texts/texts.js';
import { localSecond } from '../../texts/time.js';
import { endsRolloutOrTrial, RestorePreview } from './restore-preview.js';

/** A preview runs preflight on instances, so it waits until the user stops typing. */
const typingMs = 400;

interface Outcomes {
  readonly onRestored: () => void;
  readonly onClose: () => void;
}

interface Props extends AppName, Outcomes {
  readonly at: number;
  readonly onTime: (at: number) => void;
}

export function RestoreDialog({ onTime, ...props }: Props): ReactElement {
  const { say } = useTexts();
  const { env, app, at, onClose } = props;
  // The field shows seconds. `at` keeps its milliseconds until the user edits the field.
  const [typed, setTyped] = useState<string>();
  const timer = useRef<number>(undefined);
  useEffect(() => () => window.clearTimeout(timer.current), []);
  const type = (text: string): void => {
    setTyped(text);
    window.clearTimeout(timer.current);
    if (timeOf(text) >= 0) timer.current = window.setTimeout(() => onTime(timeOf(text)), typingMs);
  };
  return (
    <Ask title={say('restoreTitle', { app, env })} onClose={onClose}>
      <div className="rollback restore">
        <label className="row">
          {say('restoreTime')}
          <input
            type="datetime-local"
            className="field"
            step={1}
            value={typed ?? localSecond(at)}
            onChange={({ target }) => type(target.value)}
          />
          <span className="small dim">{new Intl.DateTimeFormat().resolvedOptions().timeZone}</span>
        </label>
        <Plan key={at} {...props} isTyping={typed !== undefined && timeOf(typed) !== at} />
      </div>
    </Ask>
  );
}

/** Pages show a release's time without its milliseconds, so a typed second includes everything that happened in it. */
function timeOf(text: string): number {
  return Date.parse(text) + 999;
}

function Plan({
  env,
  app,
  at,
  isTyping,
  ...outcomes
}: Omit<Props, 'onTime'> & { readonly isTyping: boolean }): ReactElement {
  const { say } = useTexts();
  const [secrets, setSecrets] = useState<readonly AppPath[]>([]);
  const request = { env, app, at, secrets, preflight: { block: true } };
  // Live events must not reload the preview: the user confirms the plan that they have read.
  const preview = useDryRun<RestoreOutcome>(
    (preflight) => center().incidents.restore({ ...request, preflight, dryRun: true }),
    {
      queryKey: ['preflight', 'restore', request],
      placeholderData: keepPreviousData,
    },
  );
  const { data, error } = preview;
  const isTooShort = error instanceof CenterError && error.reason === 'history-too-short';
  // Without a preview, there is no checkbox to clear a selection that fails.
  const retry = (): void => (secrets.length > 0 ? setSecrets([]) : void preview.refetch());
  return (
    <>
      {preview.isPending && <Skeleton rows={3} />}
      {isTooShort && <p>{say('restoreTooShort')}</p>}
      <Failure error={error} {...(!isTooShort && { retry })} />
      {data !== undefined && <RestorePreview plan={data} {...{ secrets, setSecrets }} />}
      <DependentRequests env={env} released={data?.documents ?? []} />
      <Confirmation {...{ request, preview, isTyping }} {...outcomes} />
    </>
  );
}

interface ConfirmationProps extends Outcomes {
  readonly request: CreateRestore;
  readonly preview: DryRun<RestoreOutcome>;
  readonly isTyping: boolean;
}

function Confirmation({ request, preview, isTyping, onRestored, onClose }: ConfirmationProps): ReactElement {
  const { say } = useTexts();
  const [options, setOptions] = useState<PreflightOptions>({});
  const [reason, setReason] = useState('');
  const { mutate, isPending, error } = useWrite({
    mutationFn: (restore: CreateRestore) => center().incidents.restore(restore),
    onSuccess: () => void reloadApprovals(),
    onError: (failure) => {
      if (failure instanceof CenterError && failure.approval === undefined) void preview.refetch();
    },
  });
  const { documents = [], state: seen = '', emergencyPath } = preview.data ?? {};
  const preflight = releaseOptions(preview, options);
  const isBlocked = emergencyPath?.isAvailable === true && blockingGroups(preview).length > 0;
  const path = isBlocked ? { isAvailable: false, obstacle: say('emergencyBlocked') } : emergencyPath;
  const emergency = path?.isAvailable === true ? reason.trim() : '';
  const needsApproval =
    useNeedsApproval({ ...request, preflight }) && (preview.data === undefined || documents.length > 0);
  const isReady =
    preview.isSuccess &&
    !preview.isFetching &&
    !isTyping &&
    (documents.length > 0 || endsRolloutOrTrial(preview.data));
  return (
    <>
      {documents.length > 0 && (
        <PreflightPanel
          query={preview}
          hasInstances={documents.some(({ instances }) => instances > 0)}
          {...{ options, setOptions }}
        />
      )}
      <div className="restore-confirm">
        {documents.length > 0 && path !== undefined && (
          <EmergencyField {...path} {...{ reason, setReason }} />
        )}
        <Failure error={error} />
        <div className="row">
          <button type="button" className="button" onClick={onClose}>
            {say('cancel')}
          </button>
          <WriteButton
            className="button primary"
            disabled={!isReady || isPending || preflight === undefined}
            onClick={() =>
              preflight &&
              mutate(
                { ...request, seen, preflight, ...(emergency && { emergency }) },
                { onSuccess: onRestored },
              )
            }
          >
            {say(emergency ? 'emergencyConfirm' : needsApproval ? 'approvalRequest' : 'restoreConfirm')}
          </WriteButton>
        </div>
      </div>
    </>
  );
}

/** Repeating an approved request applies it, so the button must not promise a mere request then. */
function useNeedsApproval({ env, app, at, preflight }: CreateRestore): boolean {
  const { isProtected = false, requests = [] } = useQuery(approvalsQuery(env)).data ?? {};
  return (
    isProtected &&
    !requests
      .filter((request) => hasTerms(request, { kind: 'restore', preflight }))
      .some(({ state, restore }) => state === 'approved' && restore?.app === app && restore.at === at)
  );
}

interface EmergencyProps extends NonNullable<RestoreOutcome['emergencyPath']> {
  readonly reason: string;
  readonly setReason: (reason: string) => void;
}

function EmergencyField({ isAvailable, obstacle = '', reason, setReason }: EmergencyProps): ReactElement {
  const { say } = useTexts();
  const reasonText = useReasonText();
  if (!isAvailable)
    return <p className="small dim">{say('emergencyUnavailable', { obstacle: reasonText(obstacle) })}</p>;
  return (
    <>
      <p className="small dim">{say('emergencyHint')}</p>
      <CommentField label={say('emergencyReason')} value={reason} set={setReason} />
    </>
  );
}
