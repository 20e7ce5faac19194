import { CenterError } from '@conclave/center-api';
import { useState } from 'react';
import { WriteButton } from '../parts/write-button.js';
import { useTexts } from '../texts/texts.js';

/** Offers the override after a release was blocked because instances lack a key. */
export function MissingKeys({
  error,
  override,
}: {
  readonly error: unknown;
  readonly override: (reason: string) => void;
}) {
  const { say } = useTexts();
  const [reason, setReason] = useState('');
  if (!(error instanceof CenterError) || error.reason !== 'missing-keys') return null;
  return (
    <div className="row" style={{ marginBottom: 12 }}>
      <input
        className="field grow"
        aria-label={say('missingKeysReason')}
        placeholder={say('missingKeysReason')}
        maxLength={2_000}
        value={reason}
        onChange={({ target }) => setReason(target.value)}
      />
      <WriteButton className="button" disabled={reason.trim() === ''} onClick={() => override(reason)}>
        {say('missingKeysRelease')}
      </WriteButton>
    </div>
  );
}
