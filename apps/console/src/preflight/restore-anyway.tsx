import { useState } from 'react';
import { WriteButton } from '../parts/write-button.js';
import { useTexts } from '../texts/texts.js';
import { ReasonField } from './preflight-panel.js';
import { isPreflightFailure } from './use-preflight.js';

/** Offers an override after preflight has blocked the restore of an older release. */
export function RestoreAnyway({
  error,
  restore,
}: {
  readonly error: unknown;
  readonly restore: (reason: string) => void;
}) {
  const { say } = useTexts();
  const [reason, setReason] = useState('');
  if (!isPreflightFailure(error)) return null;
  return (
    <div className="body row">
      <ReasonField value={reason} onChange={setReason} />
      <WriteButton className="button" disabled={reason.trim() === ''} onClick={() => restore(reason)}>
        {say('preflightRestoreAnyway')}
      </WriteButton>
    </div>
  );
}
