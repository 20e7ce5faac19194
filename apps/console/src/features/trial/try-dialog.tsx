import './trial.css';
import { type DraftToRelease, type Instance, instanceName, labelsOf } from '@conclave/center-api';
import { type ReactElement, useState } from 'react';
import { useIsProtected } from '../../data/approval-queries.js';
import { center, queries } from '../../data/center.js';
import { joinRefs, useInstancePage } from '../../data/instance-queries.js';
import { useWrite } from '../../data/use-write.js';
import { filterLengthMax } from '../instances/instances-search.js';
import { Ask } from '../../parts/ask.js';
import { ErrorText } from '../../parts/failure.js';
import { When } from '../../parts/when.js';
import { WriteButton } from '../../parts/write-button.js';
import { useTexts } from '../../texts/texts.js';

/** The maximum number of instances in the list. The filter finds the others. */
const shownMax = 50;

/**
 * Asks for the instance on which to try the drafts. The one that started last comes first, because it is
 * often the user's own machine.
 */
export function TryDialog({
  env,
  documents,
  onClose,
}: {
  readonly env: string;
  readonly documents: readonly DraftToRelease[];
  readonly onClose: () => void;
}) {
  const { say } = useTexts();
  const [filter, setFilter] = useState('');
  const starting = useWrite({
    mutationFn: ({ app, instance }: Instance) => center().tryOn({ env, app, instance, documents }),
    onSuccess: async () => {
      await queries.invalidateQueries({ queryKey: ['instances'] });
      onClose();
    },
  });
  const { data: found, error } = useInstancePage({
    env,
    namespaces: joinRefs(documents),
    search: filter,
    sort: 'started',
    limit: shownMax,
  });
  const failure = starting.error ?? error;
  return (
    <Ask title={say('tryTitle')} onClose={onClose}>
      <p className="dim" style={{ marginBottom: 12 }}>
        {say('tryText')}
        {useIsProtected(env) && say('sentenceGap') + say('approvalTrial')}
      </p>
      <input
        className="field"
        style={{ width: '100%' }}
        type="search"
        autoFocus
        aria-label={say('tryFilter')}
        placeholder={say('tryFilter')}
        maxLength={filterLengthMax}
        value={filter}
        onChange={({ target }) => setFilter(target.value)}
      />
      {failure !== null && (
        <div className="error" role="alert">
          <ErrorText error={failure} />
        </div>
      )}
      <div className="choices">
        {found?.total === 0 && (
          <p className="dim">{say(found.counts.all === 0 ? 'tryNobody' : 'tryNoMatch')}</p>
        )}
        {found?.items.map((instance) => (
          <WriteButton
            key={instanceName(instance)}
            type="button"
            disabled={starting.isPending}
            onClick={() => starting.mutate(instance)}
          >
            <Candidate instance={instance} />
          </WriteButton>
        ))}
        {found !== undefined && found.total > found.items.length && (
          <p className="dim">{say('tryMore', { count: found.total - found.items.length })}</p>
        )}
      </div>
    </Ask>
  );
}

function Candidate({ instance }: { readonly instance: Instance }): ReactElement {
  return (
    <>
      <span className="grow cut">
        <span className="mono">{instance.instance}</span>{' '}
        <span className="small dim">{[instance.app, labelsOf(instance)].filter(Boolean).join(' · ')}</span>
      </span>
      {instance.startedAt !== undefined && (
        <span className="small dim">
          <When at={instance.startedAt} />
        </span>
      )}
    </>
  );
}
