import './unsaved.css';
import { allows, type NamespaceName } from '@conclave/center-api';
import { useQuery } from '@tanstack/react-query';
import { type ReactElement } from 'react';
import { read } from '../../data/center.js';
import { useTexts } from '../../texts/texts.js';
import { keyOf, type SaveState, useUnsavedInput } from './unsaved-drafts.js';

const tones: Readonly<Record<SaveState, string>> = { saved: '', saving: '', unsaved: 'warn' };

/** Shows whether the draft has everything that the user has typed for a namespace. */
export function SaveStatus({ name }: { readonly name: NamespaceName }): ReactElement | null {
  const { say } = useTexts();
  const { grants = [] } = useQuery(read.session()).data ?? {};
  const states = useUnsavedInput().flatMap((input) => (keyOf(input.name) === keyOf(name) ? input.state : []));
  const state = states.includes('unsaved') ? 'unsaved' : (states[0] ?? 'saved');
  if (state === 'saved' && !allows(grants, 'editor', name)) return null;
  return (
    <span className={`chip save-status ${tones[state]}`} role="status" aria-label={say('saveStatus')}>
      {say(`saveStatus_${state}`)}
    </span>
  );
}

/** A notice above an editor while its edits wait for the store. */
export function WaitingNotice(): ReactElement {
  const { say } = useTexts();
  return (
    <div className="notice" role="status">
      {say('editsWait')}
    </div>
  );
}
