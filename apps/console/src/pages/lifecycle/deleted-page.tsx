import { type DeletedObject, restorableDays } from '@conclave/center-api';
import { objectName, refText, tombstoneKey } from '@conclave/config-model';
import { useQuery } from '@tanstack/react-query';
import { type ReactElement, useState } from 'react';
import { center } from '../../data/center.js';
import { useWrite } from '../../data/use-write.js';
import { Failure, Skeleton } from '../../parts/failure.js';
import { When } from '../../parts/when.js';
import { WriteButton } from '../../parts/write-button.js';
import { useTexts } from '../../texts/texts.js';
import { exact } from '../../texts/time.js';
import { deletedQuery, ownerOf, reloadNames } from '../../features/lifecycle/lifecycle-queries.js';
import { DeleteDialog } from '../../features/lifecycle/object-actions.js';
import { useSuspensionText } from './suspension-text.js';

export function DeletedPage() {
  const { say } = useTexts();
  const { data, error, isPending, refetch } = useQuery(deletedQuery());
  const restoring = useWrite({
    mutationFn: ({ object }: DeletedObject) => center().lifecycle.restore(object),
    onSuccess: reloadNames,
  });
  return (
    <>
      <div className="title">
        <div className="grow">
          <h1>{say('deletedItems')}</h1>
          <p>{say('deletedText', { days: restorableDays })}</p>
        </div>
      </div>
      <Failure error={error} retry={() => void refetch()} />
      <Failure error={restoring.error} />
      {restoring.isSuccess && (
        <p className="lifecycle-done" role="status">
          {say('restoredObject', { name: objectName(restoring.variables.object) })}
        </p>
      )}
      {restoring.isSuccess && <PurgedBases deleted={restoring.variables} />}
      {isPending && <Skeleton />}
      {data?.length === 0 && <div className="sheet empty">{say('nothingDeleted')}</div>}
      {data !== undefined && data.length > 0 && (
        <div className="panel">
          <ul className="list">
            {data.map((each) => (
              <DeletedRow
                key={tombstoneKey(each.object)}
                deleted={each}
                isBusy={restoring.isPending}
                restore={() => restoring.mutate(each)}
              />
            ))}
          </ul>
        </div>
      )}
    </>
  );
}

function PurgedBases({ deleted: { purgedBases } }: { readonly deleted: DeletedObject }): ReactElement | null {
  const { say } = useTexts();
  if (purgedBases === undefined) return null;
  const warnings = purgedBases.map((link) =>
    say('purgedBase', { name: refText(link), env: link.env, base: link.base }),
  );
  return (
    <div className="notice warn" role="alert">
      {warnings.map((warning) => (
        <div key={warning}>{warning}</div>
      ))}
    </div>
  );
}

function DeletedRow({
  deleted: { object, deletedAt, deletedBy, state, purgeAt = 0, suspension },
  isBusy,
  restore,
}: {
  readonly deleted: DeletedObject;
  readonly isBusy: boolean;
  readonly restore: () => void;
}) {
  const { say, language } = useTexts();
  const suspensionText = useSuspensionText(suspension);
  const [action, setAction] = useState<'delete' | 'purge'>();
  const purge =
    state === 'purging' ? say('purgeRunning') : say('purgeAfter', { time: exact(purgeAt, language) });
  return (
    <li className="deleted-row">
      <div className="grow">
        <strong>{objectName(object)}</strong> <span className="chip">{say(`object_${object.kind}`)}</span>
        <div className="row">
          {suspension !== undefined && <span className="dot warn" />}
          {suspensionText ?? purge}
        </div>
        <div className="small dim">
          {say('deletedBy', { name: deletedBy.name })} · <When at={deletedAt} />
        </div>
      </div>
      {state !== 'purging' && (
        <WriteButton
          className="button danger"
          needs={ownerOf(object)}
          onClick={() => setAction(state === 'suspended' ? 'delete' : 'purge')}
        >
          {say(state === 'suspended' ? 'deleteAgain' : 'purgeObjectNow')}
        </WriteButton>
      )}
      <WriteButton
        className="button"
        needs={ownerOf(object)}
        disabled={isBusy || state === 'purging'}
        onClick={restore}
      >
        {say('restoreObject')}
      </WriteButton>
      {action !== undefined && (
        <DeleteDialog action={action} object={object} onClose={() => setAction(undefined)} />
      )}
    </li>
  );
}
