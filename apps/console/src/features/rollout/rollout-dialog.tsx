import './rollout.css';
import {
  type ApprovalRequest,
  completePlan,
  defaultSteps,
  type NamespaceState,
  parseLabels,
  type RolloutInstance,
  type RolloutPlan,
  type RolloutPreview,
  withoutEmptySteps,
} from '@conclave/center-api';
import { keepPreviousData, useQuery } from '@tanstack/react-query';
import { useNavigate } from '@tanstack/react-router';
import { type ReactElement, useState } from 'react';
import { useIsProtected } from '../../data/approval-queries.js';
import { instanceEvents, refreshed } from '../../data/freshness.js';
import { useWrite } from '../../data/use-write.js';
import { RequestLink, useMatchingRequest } from '../approval/draft-requests.js';
import { center } from '../../data/center.js';
import { Ask } from '../../parts/ask.js';
import { useCutList } from '../../parts/cut-list.js';
import { ErrorText } from '../../parts/failure.js';
import { DocumentDiffs } from '../../parts/review.js';
import { useDenial, useNeedsAll, WriteButton } from '../../parts/write-button.js';
import { type Decision, PreflightPanel, releaseOptions } from '../preflight/preflight-panel.js';
import {
  documentsOf,
  isPreflightFailure,
  type PreflightQuery,
  usePreflight,
} from '../preflight/use-preflight.js';
import { MissingKeys } from '../secrets/missing-keys.js';
import { useTexts } from '../../texts/texts.js';
import { reloadRollouts } from '../../data/rollout-queries.js';

interface Release {
  readonly env: string;
  readonly comment: string;
  readonly states: readonly NamespaceState[];
  /** True when the page leaves out aborted changes, which a rollout includes. */
  readonly isWithholding: boolean;
  readonly decision: Decision;
}

interface PlanFields {
  /** Undefined until the user edits them. Until then, they are the default steps that add an instance. */
  readonly steps?: string;
  readonly minutes: string;
  readonly labels: string;
  readonly manual: boolean;
}

const defaults: PlanFields = { minutes: '5', labels: '', manual: false };
const namedMax = 5;

/** A Chinese keyboard types full-width commas, percent signs and equals signs. @throws CenterError for a malformed field. */
function planOf({ steps = defaultSteps.join(), minutes, labels, manual }: PlanFields): Required<RolloutPlan> {
  const items = (text: string): readonly string[] =>
    text
      .split(/[,，]/)
      .map((item) => item.trim())
      .filter(Boolean);
  // JSON would send a bake time of NaN as null, which the center reads as the default.
  return completePlan({
    steps: items(steps.normalize('NFKC')),
    bakeMs: Math.round(Number(minutes) * 60_000),
    labels: parseLabels(items(labels.replaceAll('＝', '='))),
    manual,
  });
}

/** Without any running instance, a rollout waits for the first one. */
function excludesAll({ readers, eligible }: RolloutPreview): boolean {
  return readers > 0 && eligible === 0;
}

/** Plans and starts a staged rollout or a gray release. */
export function RolloutDialog({
  release,
  onClose,
}: {
  readonly release: Release;
  readonly onClose: () => void;
}): ReactElement {
  const { say } = useTexts();
  const navigate = useNavigate();
  const [fields, setFields] = useState(defaults);
  const [reason, setReason] = useState('');
  const expectErrors = reason.trim() || undefined;
  const { env, comment, states, isWithholding, decision } = release;
  const documents = documentsOf(states);
  const check = usePreflight(env, states, { includeAborted: true });
  const preflight = releaseOptions(check, decision.options);
  const acknowledge = preflight?.acknowledge ?? [];
  const preview = useQuery({
    queryKey: ['instances', env, 'rollout-preview', documents, fields, acknowledge],
    queryFn: () =>
      center().rollouts.preview({ env, documents, plan: planOf(fields), preflight: { acknowledge } }),
    ...refreshed({ events: instanceEvents, env }),
    select: fields.steps === undefined ? withoutEmptySteps : undefined,
    placeholderData: keepPreviousData,
    gcTime: 0,
  });
  const steps = fields.steps ?? (preview.data?.steps.map(({ target }) => target) ?? defaultSteps).join(', ');
  const plan = (): Required<RolloutPlan> => planOf({ ...fields, steps });
  const starting = useWrite({
    // The page's drafts disappear with the start, which unmounts this dialog.
    mutationFn: async (allowMissingKeys: string | undefined) => {
      const request = { env, comment, documents, preflight, allowMissingKeys, expectErrors };
      const { id } = await center().rollouts.start({ ...request, plan: plan() });
      await navigate({ to: '/$env/-/rollouts/$id', params: { env, id } });
      await reloadRollouts();
    },
    onError: (error) => void (isPreflightFailure(error) && check.refetch()),
  });
  const isReviewed = preflight !== undefined && (!isWithholding || check.data !== undefined);
  const hasCanary = preview.isSuccess && !preview.isPlaceholderData && !excludesAll(preview.data);
  const error = preview.error ?? starting.error;
  return (
    <Ask title={say('rolloutButton')} onClose={onClose}>
      <div className="rollout-form">
        <p className="dim">{say('rolloutDialogText')}</p>
        {isWithholding && <WholeDrafts check={check} decision={decision} />}
        <Fields fields={{ ...fields, steps }} onChange={(change) => setFields({ ...fields, ...change })} />
        <ExpectedErrors reason={reason} onChange={setReason} />
        {preview.data !== undefined && preview.error === null && <Preview preview={preview.data} />}
        {error !== null && (
          <div className="error rollout-wrap" role="alert">
            <ErrorText error={error} />
          </div>
        )}
        <MissingKeys error={starting.error} override={starting.mutate} />
        <div className="row rollout-buttons">
          <button type="button" className="button" onClick={onClose}>
            {say('cancel')}
          </button>
          <StartButton
            release={release}
            terms={{
              plan: preview.isSuccess && !preview.isPlaceholderData ? plan() : undefined,
              preflight,
              expectErrors,
            }}
            disabled={starting.isPending || !hasCanary || !isReviewed}
            onClick={() => starting.mutate(undefined)}
          />
        </div>
      </div>
    </Ask>
  );
}

function ExpectedErrors({
  reason,
  onChange,
}: {
  readonly reason: string;
  readonly onChange: (reason: string) => void;
}): ReactElement {
  const { say } = useTexts();
  return (
    <label className="rollout-reason">
      <span className="small dim">{say('requestsExpectField')}</span>
      <input
        className="field"
        maxLength={2_000}
        value={reason}
        onChange={({ target }) => onChange(target.value)}
      />
    </label>
  );
}

interface StartProps {
  readonly release: Release;
  readonly terms: Pick<ApprovalRequest, 'plan' | 'preflight' | 'expectErrors'>;
  readonly disabled: boolean;
  readonly onClick: () => void;
}

function StartButton({ release: { env, states }, terms, ...button }: StartProps): ReactElement {
  const { say } = useTexts();
  const isProtected = useIsProtected(env);
  const isReleaser = useDenial(useNeedsAll('releaser', states)) === undefined;
  const request = useMatchingRequest(states, { kind: 'rollout', ...terms });
  const starts = !isProtected || (request?.state === 'approved' && isReleaser);
  if (request !== undefined && !starts) return <RequestLink request={request} isPrimary />;
  return (
    <WriteButton className="button primary" {...button}>
      {say(!starts ? 'approvalRequest' : terms.plan?.manual === true ? 'rolloutStartGray' : 'rolloutStart')}
    </WriteButton>
  );
}

/** The changes and the preflight result of a rollout that takes more than the page's release. */
function WholeDrafts({
  check,
  decision,
}: {
  readonly check: PreflightQuery;
  readonly decision: Decision;
}): ReactElement {
  const { say } = useTexts();
  return (
    <>
      <p className="notice">{say('abortedInRollout')}</p>
      {check.data !== undefined && (
        <section className="panel changes-preview" aria-label={say('whatChanges')} tabIndex={0}>
          <DocumentDiffs {...check.data} />
        </section>
      )}
      <PreflightPanel query={check} hasInstances {...decision} />
    </>
  );
}

function Fields({
  fields,
  onChange,
}: {
  readonly fields: Required<PlanFields>;
  readonly onChange: (change: Partial<PlanFields>) => void;
}) {
  const { say } = useTexts();
  return (
    <>
      <div className="rollout-fields">
        {(['steps', 'minutes', 'labels'] as const).map((name) => (
          <label key={name}>
            <span className="small dim">{say(`rolloutField_${name}`)}</span>
            <input
              className="field"
              value={fields[name]}
              placeholder={name === 'labels' ? 'zone=a, tier=web' : undefined}
              onChange={({ target }) => onChange({ [name]: target.value })}
            />
          </label>
        ))}
      </div>
      <label className="row">
        <input
          type="checkbox"
          checked={fields.manual}
          onChange={({ target }) => onChange({ manual: target.checked })}
        />
        {say('rolloutField_manual')}
      </label>
    </>
  );
}

function Preview({
  preview: { readers, eligible, unchecked, uncounted, steps },
}: {
  readonly preview: RolloutPreview;
}) {
  const { say } = useTexts();
  return (
    <div className="panel">
      <h2>{say('rolloutEligible', { eligible, readers })}</h2>
      <div className="list">
        {eligible === 0 && (
          <div className="dim">{say(readers > 0 ? 'rolloutNoneEligible' : 'rolloutNoCanaries')}</div>
        )}
        {eligible > 0 &&
          steps.map(({ target, size, added }, at) => (
            <div key={target}>
              <span>{say('rolloutStep', { step: at + 1, target })}</span>
              <AddedInstances named={added} count={size - (steps[at - 1]?.size ?? 0)} />
              <span className="chip">{size}</span>
            </div>
          ))}
        {unchecked > 0 && <div className="small dim">{say('rolloutUnchecked', { unchecked })}</div>}
        {uncounted > 0 && <div className="small dim">{say('requestsUncounted', { uncounted })}</div>}
      </div>
    </div>
  );
}

function AddedInstances({
  named,
  count,
}: {
  readonly named: readonly RolloutInstance[];
  readonly count: number;
}): ReactElement {
  const { say } = useTexts();
  const { shown, more } = useCutList(named, namedMax);
  const others = count - named.length;
  return (
    <span className="grow small dim rollout-wrap">
      {shown.map(({ instance }) => instance).join(', ')}{' '}
      {more ?? (others > 0 && say('rolloutMore', { others }))}
    </span>
  );
}
