const stored = 'conclave.keys';

/**
 * True when shortcuts without a modifier key are enabled. Speech input tools need them disabled, because they
 * type single letters.
 */
export function areSingleKeysOn(): boolean {
  return localStorage.getItem(stored) !== 'off';
}

export function switchSingleKeys(isOn: boolean): void {
  if (isOn) localStorage.removeItem(stored);
  else localStorage.setItem(stored, 'off');
}

/** True when the key belongs to an input field or a dialog. */
export function isTaken({ target }: KeyboardEvent): boolean {
  if (document.querySelector('dialog[open]') !== null) return true;
  const fields = 'input:not([type=checkbox]), select, textarea, [contenteditable=true]';
  return target instanceof Element && target.closest(fields) !== null;
}
