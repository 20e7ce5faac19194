import './trial.css';
import { type DraftToRelease, type Instance } from '@conclave/center-api';
import { useMutation } from '@tanstack/react-query';
import { useState } from 'react';
import { useIsProtected } from '../approval/approval-queries.js';
import { center, queries } from '../center.js';
import { isFound, keyOf, labelsOf } from '../instances/instances-search.js';
import { Ask } from '../parts/ask.js';
import { ErrorText } from '../parts/failure.js';
import { When } from '../parts/when.js';
import { WriteButton } from '../parts/write-button.js';
import { useTexts } from '../texts/texts.js';

/** The maximum number of instances in the list. The filter finds the others. */
const shownMax = 50;

/**
 * Asks for the instance on which to try the drafts. The one that started last comes first, because it is
 * often the user's own machine.
 */
export function TryDialog({
  env,
  documents,
  takers,
  onClose,
}: {
  readonly env: string;
  readonly documents: readonly DraftToRelease[];
  readonly takers: readonly Instance[];
  readonly onClose: () => void;
}) {
  const { say } = useTexts();
  const [filter, setFilter] = useState('');
  const starting = useMutation({
    mutationFn: ({ app, instance }: Instance) => center().tryOn({ env, app, instance, documents }),
    onSuccess: async () => {
      await queries.invalidateQueries({ queryKey: ['instances'] });
      onClose();
    },
  });
  const found = takers
    .filter((instance) => isFound(instance, filter))
    .sort((a, b) => (b.startedAt ?? 0) - (a.startedAt ?? 0));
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
        value={filter}
        onChange={({ target }) => setFilter(target.value)}
      />
      {starting.error !== null && (
        <div className="error" role="alert">
          <ErrorText error={starting.error} />
        </div>
      )}
      <div className="choices">
        {found.length === 0 && <p className="dim">{say(takers.length === 0 ? 'tryNobody' : 'tryNoMatch')}</p>}
        {found.slice(0, shownMax).map((instance) => (
          <WriteButton
            key={keyOf(instance)}
            type="button"
            disabled={starting.isPending}
            onClick={() => starting.mutate(instance)}
          >
            <span className="grow cut">
              <span className="mono">{instance.instance}</span>{' '}
              <span className="small dim">
                {[instance.app, labelsOf(instance)].filter(Boolean).join(' · ')}
              </span>
            </span>
            {instance.startedAt !== undefined && (
              <span className="small dim">
                <When at={instance.startedAt} />
              </span>
            )}
          </WriteButton>
        ))}
      </div>
    </Ask>
  );
}
