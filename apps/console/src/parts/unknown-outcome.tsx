import { useEffect, useState } from 'react';
import { isUnknownOutcome, queries } from '../data/center.js';
import { useTexts } from '../texts/texts.js';

/**
 * Reports a write whose outcome is unknown, until the next write. It is part of the frame, because the reload
 * after such a write can remove the control that shows its error.
 */
export function UnknownOutcomeNotice() {
  const { say } = useTexts();
  const [isShown, setIsShown] = useState(false);
  useEffect(
    () =>
      queries.getMutationCache().subscribe((event) => {
        if (event.type !== 'updated') return;
        if (event.action.type === 'pending') setIsShown(false);
        if (event.action.type === 'error') setIsShown(isUnknownOutcome(event.action.error));
      }),
    [],
  );
  if (!isShown) return null;
  return (
    <div className="notice row unknown-outcome" role="alert">
      <span className="grow">{say('unknownOutcome')}</span>
      <button type="button" className="button" onClick={() => setIsShown(false)}>
        {say('close')}
      </button>
    </div>
  );
}
