import { type Claim, type Queue } from '@conclave/center-api';
import { type ReactElement, useState } from 'react';
import { center, queries } from '../../data/center.js';
import { type Consequences, DestructiveDialog } from '../../parts/destructive-dialog.js';
import { useTexts } from '../../texts/texts.js';
import { claimantText } from '../../features/coordination/claim-parts.js';
import { type QueuePage, queueQuery } from '../../data/coordination-queries.js';

export interface Removal {
  readonly queue: Queue;
  readonly claim: Claim;
}

interface Props {
  readonly page: QueuePage;
  readonly removal: Removal;
  readonly onClose: () => void;
}

/** Asks for the name and a reason before it removes a holder or leader. */
export function ForceReleaseDialog({ page, removal: { queue, claim }, onClose }: Props): ReactElement {
  const { say } = useTexts();
  const [reason, setReason] = useState('');
  const { id, name } = queue;
  const holder = claimantText(claim, say);
  const describe = ({ claims }: Queue): Consequences => {
    const held = claims.find(({ token, isHolder }) => isHolder && token === claim.token);
    if (held === undefined) return { text: <p>{say('forceGone', { holder })}</p>, isObsolete: true };
    const text = (
      <>
        <p className="notice">
          {say(held.limit === undefined ? 'forceWarning' : 'forceSemaphoreWarning', { holder })}
        </p>
        {held.otherNames !== undefined && (
          <p>{say('forceOtherNames', { names: held.otherNames.join(', ') })}</p>
        )}
        <p>{say('forceEffect')}</p>
      </>
    );
    // A text field cannot contain control characters, which a name can.
    return { text, nameToType: name.replace(/\p{Cc}/gu, '') };
  };
  const remove = async (): Promise<void> => {
    const method = page === 'locks' ? 'forceRelease' : 'stepDown';
    await center().coordination[method]({ id, token: claim.token, reason });
    // The audit log and the activity are under `config`.
    for (const kind of ['coordination', 'config']) void queries.invalidateQueries({ queryKey: [kind] });
  };
  return (
    <DestructiveDialog
      title={say(`${page}ForceTitle`, { name })}
      action={say(`${page}Force`)}
      facts={queueQuery(page, id)}
      describe={describe}
      isReady={reason.trim() !== ''}
      run={remove}
      onClose={onClose}
    >
      <label>
        <span className="small dim">{say('forceReason')}</span>
        <input
          className="field"
          maxLength={1_000}
          value={reason}
          onChange={({ target }) => setReason(target.value)}
        />
      </label>
    </DestructiveDialog>
  );
}
