import { type InstanceNamespace } from '@conclave/center-api';
import { type ReactElement } from 'react';
import { useReasonText } from '../../parts/failure.js';
import { passedText } from '../report/evidence-texts.js';
import { type Say, useTexts } from '../../texts/texts.js';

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
  const reasonText = useReasonText();
  if (outcome === undefined && state !== 'applied') return null;
  const shown = outcome?.state ?? 'unconfirmed';
  return (
    <div className="small" style={{ marginTop: 4, overflowWrap: 'anywhere' }}>
      <span className={`chip ${outcomeTones[shown]}`}>{say(`outcome_${shown}`)}</span>{' '}
      <span className="dim">
        {outcome === undefined ? say('outcomeCause_older-sdk') : reasonText(detailOf(say, outcome))}
      </span>
    </div>
  );
}

function detailOf(say: Say, { state, cause, reason = '', checks }: Outcome): string {
  if (state === 'working') return passedText(checks, say);
  if (state !== 'failed') return reason || (cause === undefined ? '' : say(`outcomeCause_${cause}`));
  return cause === 'health-check' ? say('outcomeHealthFailed', { reason }) : reason;
}
