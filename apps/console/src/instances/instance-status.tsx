import { type Instance, type InstanceState } from '@conclave/center-api';
import { type ReactElement } from 'react';
import { useTexts } from '../texts/texts.js';
import { stateOf } from './instances-search.js';

const tones: Readonly<Record<InstanceState, string>> = {
  'up-to-date': 'good',
  pending: '',
  'restart-needed': 'warn',
  'from-cache': 'warn',
  missing: 'warn',
  unhealthy: 'bad',
  rejected: 'bad',
};

/** The state of an instance, with the reason of a failed health check. */
export function InstanceStatus({ instance }: { readonly instance: Instance }): ReactElement {
  const { say } = useTexts();
  const state = stateOf(instance);
  const reason = instance.health?.reason;
  return (
    <>
      {/* A later center may report a state that has no text here. */}
      <span className={`chip ${tones[state] ?? ''}`}>
        {state in tones ? say(`instanceState_${state}`) : state}
      </span>
      {reason !== undefined && (
        <span className="small dim" title={reason}>
          {' '}
          {reason}
        </span>
      )}
    </>
  );
}
