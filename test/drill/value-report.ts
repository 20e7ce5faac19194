import { requestComparisonText } from '@conclave/center-api';
import { exposureOf } from './checks/exposure.js';
import { type DirectRelease, type History, type RolloutAttempt, type ValueChange } from './history.js';

export function describeRollout(history: History, rollout: RolloutAttempt): string {
  const { state, reason } = rollout.reported;
  const reasons = reason === undefined ? [] : [`${reason.code} (${reason.detail ?? 'no detail'})`];
  return describe(history, rollout, state, reasons);
}

export function describeDirectRelease(history: History, release: DirectRelease): string {
  const { state, rollback, recovery, work } = release.reported;
  const reasons = (work?.findings ?? []).map(({ signal, effect, comparison }) => {
    const detail = comparison && requestComparisonText(signal, comparison, 'with the release');
    return `${signal} ${effect} (${detail ?? 'no detail'})`;
  });
  if (recovery !== undefined) reasons.push(`recovery: ${recovery}`);
  return describe(history, release, rollback === undefined ? state : 'rolled back', reasons);
}

/** The time begins with the first response with the value. */
function describe(history: History, change: ValueChange, result: string, reasons: readonly string[]): string {
  const { key, value, during, isHarmless, endedAt } = change;
  const { pods, from, harm = 'no harm' } = exposureOf(history, change);
  return [
    `${key}=${value}${during === undefined ? '' : ` during a ${during}`}`,
    pods.length === 0 ? result : `${result} after ${Math.round((endedAt - from) / 1_000)} s`,
    ...reasons,
    ...(isHarmless ? [] : [`served by ${pods.join(', ') || 'no pod'}`, harm]),
  ].join('; ');
}
