import { type InstanceNamespace } from '@conclave/center-api';
import { type ReactElement } from 'react';
import { type Say, useTexts } from '../texts/texts.js';

type Outcome = NonNullable<InstanceNamespace['outcome']>;

const outcomeTones = {
  'in-progress': '',
  working: '',
  failed: 'bad',
  'not-exercised': 'warn',
  unconfirmed: '',
} as const;

/** Shows the outcome of a release on an instance, and its cause. */
export function OutcomeNote({
  state,
  outcome,
}: {
  readonly state: string;
  readonly outcome: Outcome | undefined;
}): ReactElement | null {
  const { say } = useTexts();
  if (outcome === undefined && state !== 'applied') return null;
  const shown = outcome?.state ?? 'unconfirmed';
  return (
    <div className="small" style={{ marginTop: 4, overflowWrap: 'anywhere' }}>
      <span className={`chip ${outcomeTones[shown]}`}>{say(`outcome_${shown}`)}</span>{' '}
      <span className="dim">
        {outcome === undefined ? say('outcomeCause_older-sdk') : detailOf(say, outcome)}
      </span>
    </div>
  );
}

function detailOf(say: Say, { state, cause, reason = '' }: Outcome): string {
  if (state !== 'failed') return cause === undefined ? '' : say(`outcomeCause_${cause}`);
  return cause === 'health-check' ? say('outcomeHealthFailed', { reason }) : reason;
}
