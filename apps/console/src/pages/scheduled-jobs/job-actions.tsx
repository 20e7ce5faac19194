import { requestedRun, type ScheduledJobDetail } from '@conclave/center-api';
import { type ReactElement, useState } from 'react';
import { center, queries } from '../../data/center.js';
import { useWrite } from '../../data/use-write.js';
import { needsOf } from '../../features/coordination/claim-parts.js';
import { Ask } from '../../parts/ask.js';
import { Failure } from '../../parts/failure.js';
import { WriteButton } from '../../parts/write-button.js';
import { useTexts } from '../../texts/texts.js';
import { stateText, toneOf } from '../../features/scheduled-jobs/job-parts.js';

type Action = 'Run' | 'Remove';

interface Props {
  readonly job: ScheduledJobDetail;
  readonly onRemoved: () => void;
}

/** The buttons of a job, and the progress of the run that this user has requested. */
export function JobActions({ job, onRemoved }: Props): ReactElement {
  const { say } = useTexts();
  const [asked, setAsked] = useState<Action>();
  const [requestId, setRequestId] = useState<string>();
  const run = async (): Promise<void> => {
    const { id } = await center().scheduledJobs.run(job.id);
    // A response from before the request would make it look expired.
    await queries.invalidateQueries({ queryKey: ['coordination', 'jobs', job.id] });
    setRequestId(id);
  };
  const remove = (): Promise<void> => center().scheduledJobs.remove(job.id).then(onRemoved);
  const needs = needsOf(job.scope);
  return (
    <>
      <div className="row">
        <WriteButton
          className="button"
          needs={needs}
          disabled={job.request !== undefined}
          onClick={() => setAsked('Run')}
        >
          {say('jobRunNow')}
        </WriteButton>
        <WriteButton className="button quiet" needs={needs} onClick={() => setAsked('Remove')}>
          {say('jobRemove')}
        </WriteButton>
      </div>
      <RequestProgress job={job} requestId={requestId ?? job.request?.id} />
      {asked !== undefined && (
        <Confirmation
          name={job.name}
          action={asked}
          act={asked === 'Run' ? run : remove}
          onClose={() => setAsked(undefined)}
        />
      )}
    </>
  );
}

function RequestProgress({
  job,
  requestId,
}: {
  readonly job: ScheduledJobDetail;
  readonly requestId: string | undefined;
}): ReactElement | null {
  const { say } = useTexts();
  const run = requestId === undefined ? undefined : requestedRun(job, requestId);
  // Later runs displace the entry, which must not turn a known result into an expiry.
  const [seen, setSeen] = useState<string>();
  if (typeof run === 'object' && seen !== requestId) setSeen(requestId);
  if (run === undefined || (run === 'absent' && seen === requestId)) return null;
  const [tone, text] =
    typeof run === 'object'
      ? [toneOf(run.state), say('jobRequestState', { state: stateText(run.state, say) })]
      : run === 'pending'
        ? ['', say('jobRequestPending')]
        : ['bad', say('jobRequestAbsent')];
  return (
    <p className={`notice ${tone}`} role="status">
      {text}
    </p>
  );
}

interface ConfirmationProps {
  readonly name: string;
  readonly action: Action;
  readonly act: () => Promise<void>;
  readonly onClose: () => void;
}

function Confirmation({ name, action, act, onClose }: ConfirmationProps): ReactElement {
  const { say } = useTexts();
  const mutation = useWrite({
    mutationFn: act,
    onSuccess: () => {
      onClose();
      // The audit log and the activity are under `config`. The list of jobs polls.
      void queries.invalidateQueries({ queryKey: ['config'] });
    },
  });
  return (
    <Ask title={say(`job${action}Title`, { name })} onClose={onClose}>
      <div className="names-form">
        <p>{say(`job${action}Effect`)}</p>
        <Failure error={mutation.error} />
        <div className="row">
          <WriteButton
            className="button primary"
            disabled={mutation.isPending}
            onClick={() => mutation.mutate()}
          >
            {say(action === 'Run' ? 'jobRunNow' : 'jobRemove')}
          </WriteButton>
          <button type="button" className="button" onClick={onClose}>
            {say('cancel')}
          </button>
        </div>
      </div>
    </Ask>
  );
}
