import './restore.css';
import { type EmergencyRestore } from '@conclave/center-api';
import { useQueries, useQuery } from '@tanstack/react-query';
import { type ReactElement, useState } from 'react';
import { reloadApprovals } from '../../data/approval-queries.js';
import { center, read } from '../../data/center.js';
import { useWrite } from '../../data/use-write.js';
import { Ask } from '../../parts/ask.js';
import { Author } from '../../parts/author.js';
import { Failure, Skeleton } from '../../parts/failure.js';
import { CommentField } from '../../parts/override-field.js';
import { DocumentDiffs } from '../../parts/review.js';
import { When } from '../../parts/when.js';
import { ReasonButton, useDenial, useNeedsAll } from '../../parts/write-button.js';
import { useTexts } from '../../texts/texts.js';
import { exact } from '../../texts/time.js';
import { RestoreNoteList } from './restore-preview.js';

interface Props {
  readonly emergency: EmergencyRestore;
}

/** A row for an emergency restore that awaits its review. */
export function EmergencyLine({ emergency }: Props): ReactElement {
  const { say } = useTexts();
  const [isOpen, setIsOpen] = useState(false);
  const { app, restored } = emergency;
  return (
    <div>
      <span className="dot warn" />
      <span className="grow problem">
        {say('emergencyTitle', { app })}
        <span className="small dim">
          <Author by={restored.by} /> · <When at={restored.at} />
        </span>
      </span>
      <button type="button" className="button" onClick={() => setIsOpen(true)}>
        {say('emergencyReview')}
      </button>
      {isOpen && <ReviewDialog emergency={emergency} onClose={() => setIsOpen(false)} />}
    </div>
  );
}

function ReviewDialog({ emergency, onClose }: Props & { readonly onClose: () => void }): ReactElement {
  const { say, language } = useTexts();
  const { env, app, releases, restored, restoredTo, notRestored = [] } = emergency;
  const [comment, setComment] = useState('');
  const names = releases.map((each) => ({ env, ...each }));
  const details = useQueries({ queries: names.map((name) => read.release(name, name.release)) });
  const documents = details.flatMap(({ data }) => data ?? []);
  // Two released namespaces can have the same dependent.
  const effective = new Map(
    documents.flatMap((each) => each.effective ?? []).map((each) => [`${each.app}/${each.namespace}`, each]),
  );
  const isLoading = details.some(({ isPending }) => isPending);
  const denial = useDenial(useNeedsAll('releaser', names));
  const isOwn = useQuery(read.session()).data?.user === restored.by.name;
  const review = useWrite({
    mutationFn: () => center().approvals.reviewEmergency(emergency, { comment }),
    onSuccess: reloadApprovals,
  });
  return (
    <Ask title={say('emergencyTitle', { app })} onClose={onClose}>
      <div className="rollback restore">
        <p className="dim">
          {say('emergencySummary', {
            name: restored.by.name,
            at: exact(restored.at, language),
            time: exact(restoredTo, language),
          })}
        </p>
        <p>
          <strong>{say('emergencyReason') + say('colon')}</strong>
          {restored.comment}
        </p>
        {isLoading && <Skeleton rows={2} />}
        {documents.length > 0 && (
          <section className="panel changes-preview" aria-label={say('whatChanges')} tabIndex={0}>
            <DocumentDiffs documents={documents} effective={[...effective.values()]} />
          </section>
        )}
        <RestoreNoteList env={env} overrides={[]} notRestored={notRestored} />
        <Failure error={review.error ?? details.find(({ isError }) => isError)?.error} />
        <CommentField label={say('approvalComment')} value={comment} set={setComment} />
        <div className="row">
          <button type="button" className="button" onClick={onClose}>
            {say('cancel')}
          </button>
          <ReasonButton
            className="button primary"
            reason={isOwn ? say('emergencyOwn') : denial}
            disabled={isLoading || review.isPending}
            onClick={() => review.mutate()}
          >
            {say('emergencyReviewed')}
          </ReasonButton>
        </div>
      </div>
    </Ask>
  );
}
