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
      <CommentField label={label} value={reason} set={setReason} />
      <WriteButton className="button" disabled={reason.trim() === ''} onClick={() => override(reason)}>
        {action}
      </WriteButton>
    </>
  );
}

/** A comment or reason for the audit log. */
export function CommentField({
  label,
  value,
  set,
}: {
  readonly label: string;
  readonly value: string;
  readonly set: (value: string) => void;
}): ReactElement {
  return (
    <input
      className="field grow"
      aria-label={label}
      placeholder={label}
      maxLength={2_000}
      value={value}
      onChange={({ target }) => set(target.value)}
    />
  );
}
