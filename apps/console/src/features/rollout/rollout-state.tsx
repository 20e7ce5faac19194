import {
  hasRemainingBake,
  instancesOfStep,
  isRequestSignal,
  type Rollout,
  type RolloutReason,
} from '@conclave/center-api';
import { type Say, useTexts } from '../../texts/texts.js';

export const tones = {
  running: 'wait',
  paused: 'warn',
  waiting: 'warn',
  promoted: '',
  aborted: 'bad',
} as const;

export function namesOf({ documents }: Rollout, say: Say): string {
  return documents.map(({ app, namespace }) => `${app} / ${namespace}`).join(say('comma'));
}

export function reasonText({ code, instance, by, detail }: RolloutReason, say: Say): string {
  const text = say(`rolloutReason_${code}`, { who: by ?? instance ?? say('rolloutSomeInstance') });
  return detail === undefined ? text : `${text}${say('colon')}${detail}`;
}

/** One sentence about the state of a rollout. */
export function RolloutState({ rollout }: { readonly rollout: Rollout }) {
  const { say } = useTexts();
  const { state, reason, hold, step, plan, healthy, selected } = rollout;
  if (state === 'running' && hold !== undefined) return say(`rolloutHold_${hold}`);
  if (state === 'running' && rollout.isConfirming === true)
    return say('rolloutConfirming', { step: step + 1, steps: plan.steps.length });
  if (state === 'running' && selected === 0)
    return say('rolloutEmptyStep', { step: step + 1, steps: plan.steps.length });
  if (state === 'promoted' && rollout.promotedBy !== undefined)
    return say(hasRemainingBake(rollout) ? 'rolloutPromotedEarlyBy' : 'rolloutPromotedBy', {
      name: rollout.promotedBy,
    });
  // The evidence shows the comparison, in the page's language.
  const isShown =
    rollout.requests !== undefined && (isRequestSignal(reason?.code) || reason?.code === 'undecided');
  const why =
    reason === undefined ? '' : reasonText(isShown ? { ...reason, detail: undefined } : reason, say);
  return say(`rolloutState_${state}`, {
    step: step + 1,
    steps: plan.steps.length,
    healthy,
    selected: instancesOfStep(rollout),
    why,
  });
}
