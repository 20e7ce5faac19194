import { type AfterVerdict, type VerdictState } from '@conclave/center-api';
import { type ReactElement } from 'react';
import { useTexts } from '../../texts/texts.js';

const verdictTones: Readonly<Record<VerdictState | AfterVerdict, string>> = {
  pending: '',
  working: '',
  untested: 'warn',
  failed: 'bad',
  'timed-out': 'bad',
  superseded: '',
  'rolled-back': 'warn',
  'failed-later': 'bad',
};

export function VerdictChip({ state }: { readonly state: VerdictState | AfterVerdict }): ReactElement {
  const { say } = useTexts();
  return <span className={`chip ${verdictTones[state]}`}>{say(`verdict_${state}`)}</span>;
}
