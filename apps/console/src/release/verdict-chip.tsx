import { type VerdictState } from '@conclave/center-api';
import { type ReactElement } from 'react';
import { useTexts } from '../texts/texts.js';

const verdictTones: Readonly<Record<VerdictState, string>> = {
  pending: '',
  working: 'good',
  untested: 'warn',
  failed: 'bad',
  'timed-out': 'bad',
  superseded: '',
};

export function VerdictChip({ state }: { readonly state: VerdictState }): ReactElement {
  const { say } = useTexts();
  return <span className={`chip ${verdictTones[state]}`}>{say(`verdict_${state}`)}</span>;
}
