import { hasOverrides, type Instance, instanceProblems, type InstanceState } from '@conclave/center-api';
import { lateStartOf } from '@conclave/config-model';
import { Fragment, type ReactElement } from 'react';
import { useReasonText } from '../../parts/failure.js';
import { selectionLabel } from '../../parts/selection-label.js';
import { useTexts } from '../../texts/texts.js';
import { clock } from '../../texts/time.js';

const tones: Readonly<Record<InstanceState, string>> = {
  'up-to-date': '',
  pending: '',
  'restart-needed': 'warn',
  'from-cache': 'warn',
  missing: 'warn',
  unsupported: 'warn',
  unhealthy: 'bad',
  rejected: 'bad',
};

/** Every state of an instance, the most urgent first, with the reasons. */
export function InstanceStatus({ instance }: { readonly instance: Instance }): ReactElement {
  const { say, language } = useTexts();
  const { missingSince, health, namespaces, failedElections = [] } = instance;
  const reasonText = useReasonText();
  const latePhase = lateStartOf(health) === undefined ? undefined : 'starting';
  const phase = missingSince === undefined ? (instance.phase ?? latePhase) : undefined;
  // Only an application that is up gets the green state.
  const states = [...new Set([instance.state, ...instanceProblems(instance)])].filter(
    (state) => phase === undefined || state !== 'up-to-date',
  );
  const trial = namespaces
    .flatMap((each) => [each, ...(each.extends ?? [])])
    .find((each) => each.trial !== undefined)?.trial;
  const reasons = [
    missingSince === undefined
      ? undefined
      : say('explainMissingSince', { time: clock(missingSince, language) }),
    instance.isUnsupported && say('upgradeSdk', { version: instance.sdk }),
    namespaces.find((each) => each.state === 'rejected')?.error,
    health?.reason && reasonText(health.reason),
    ...failedElections.map(({ reason }) => reason),
  ].filter(Boolean);
  return (
    <>
      {phase && (
        <>
          <span className="chip">{say(`instancePhase_${phase}`)}</span>{' '}
        </>
      )}
      {/* A later center may report a state that has no text here. */}
      {states.map((state) => (
        <Fragment key={state}>
          <span className={`chip ${tones[state] ?? ''}`}>
            {state in tones ? say(`instanceState_${state}`) : state}
          </span>{' '}
        </Fragment>
      ))}
      {trial !== undefined && <span className="chip accent">{say(selectionLabel(trial))}</span>}{' '}
      {hasOverrides(instance) && <span className="chip">{say('ownValues')}</span>}{' '}
      {reasons.map((reason, at) => (
        <span key={at} className="instance-reason" title={reason}>
          {reason}{' '}
        </span>
      ))}
    </>
  );
}
