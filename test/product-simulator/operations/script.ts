import { type Place } from '../world/cast.js';
import { type Operation } from './operation.js';

/** The kind of an operation, and its arguments and options. */
export type Step = readonly [kind: string, args?: object];

/** Returns a fixed sequence in one namespace. Unlike that of a seed, it stays the same when the planner changes. */
export function script(place: Place, ...steps: readonly Step[]): readonly Operation[] {
  return steps.map(([kind, args = {}], at) => ({ kind, ...place, serial: at + 1, args, options: {} }));
}
