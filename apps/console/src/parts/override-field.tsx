import { type ReactElement, useState } from 'react';
import { WriteButton } from './write-button.js';

/** Asks for the reason to repeat a request that a check has blocked. */
export function OverrideField({
  label,
  action,
  override,
}: {
  readonly label: string;
  /** The text of the button. */
  readonly action: string;
  readonly override: (reason: string) => void;
}): ReactElement {
  const [reason, setReason] = useState('');
  return (
    <>
      <input
        className="field grow"
        aria-label={label}
        placeholder={label}
        maxLength={2_000}
        value={reason}
        onChange={({ target }) => setReason(target.value)}
      />
      <WriteButton className="button" disabled={reason.trim() === ''} onClick={() => override(reason)}>
        {action}
      </WriteButton>
    </>
  );
}
