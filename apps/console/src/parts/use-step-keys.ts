import { useEffect } from 'react';
import { type Step } from './side-panel.js';
import { areSingleKeysOn, isTaken } from './single-keys.js';

/**
 * While the details are open, the arrow keys, J and K go from line to line, and Escape closes the details.
 */
export function useStepKeys(step: Step | undefined, close: () => void): void {
  useEffect(() => {
    if (step === undefined) return undefined;
    const onKey = (event: KeyboardEvent): void => {
      const key = areSingleKeysOn() ? (letters[event.key] ?? event.key) : event.key;
      if (event.defaultPrevented || event.ctrlKey || event.metaKey || isTaken(event)) return;
      const act =
        key === 'ArrowDown' ? step(1) : key === 'ArrowUp' ? step(-1) : key === 'Escape' ? close : undefined;
      if (act === undefined) return;
      event.preventDefault();
      act();
    };
    // The general shortcuts listen on the window, so this listener on the document comes first.
    document.addEventListener('keydown', onKey);
    return () => document.removeEventListener('keydown', onKey);
  });
}

const letters: Readonly<Record<string, string>> = { j: 'ArrowDown', k: 'ArrowUp' };
