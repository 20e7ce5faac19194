import { type State } from '../history.js';
import { type Context, type Recording, show, type Subscriber } from './subscriber.js';

export interface ValueRules<T> {
  matches(value: T, state: State): boolean;
  /** True for a value that may come before the store has responded. */
  isDefault?(value: T): boolean;
}

/** The rules for an Observable that emits a current value. */
export function currentValues<T>(
  { history }: Context,
  recording: Recording<T>,
  rules: ValueRules<T>,
): Required<Pick<Subscriber, 'recording' | 'isRepeatable' | 'wrongEmission' | 'lag' | 'result'>> {
  return {
    recording,
    isRepeatable: true,
    wrongEmission: () => {
      let earliest = 0;
      for (const [index, value] of recording.values.entries()) {
        if (index === 0 && rules.isDefault?.(value) === true) continue;
        earliest = history.states.findIndex((state, at) => at >= earliest && rules.matches(value, state));
        if (earliest === -1)
          return `the store never had emission ${index} at that point: ${show(recording.values)}`;
      }
      return undefined;
    },
    lag: () => {
      const { last } = recording;
      return last !== undefined && rules.matches(last, history.last)
        ? undefined
        : `it stays at ${show(last)}`;
    },
    result: () => recording.last,
  };
}
