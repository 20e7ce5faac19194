import { Draws } from '../draws.js';
import {
  type Entry,
  type Kind,
  type Property,
  type Release,
  type Sample,
  type Scenario,
  secretText,
  type Start,
} from './scenario.js';

const stepCount = 7;

const spelled = (meaning: unknown, ...spellings: unknown[]): Sample[] =>
  spellings.map((stored) => ({ stored, meaning }));

const valid: Readonly<Record<Kind, readonly Sample[]>> = {
  boolean: spelled(false, false, 'false', 'FALSE', 'off', ' No ', 0, '0'),
  number: [...spelled(16, 16, '16', '0x10', ' 1.6e1'), ...spelled(100, 100, '100')],
  string: [...spelled('2027', '2027', 2027), ...spelled('true', true), ...spelled('off', 'off')],
  list: [...spelled(['a', 'b'], ['a', 'b']), ...spelled(['c'], ['c'])],
  set: spelled(new Set(['a', 'b']), ['a', 'b'], ['a', 'b', 'a']),
  map: spelled(new Map([['eu', 'a']]), { eu: 'a' }),
  union: [...spelled(false, false, 'false'), ...spelled('off', 'off')],
  secret: spelled(secretText, secretText),
};

const invalid: Readonly<Record<Kind, readonly unknown[]>> = {
  boolean: ['maybe', 2, ['on']],
  number: ['30s', true, 500, '500', { value: 1 }],
  string: [['a'], { value: 'a' }],
  list: ['a,b', '["a"]', 1],
  set: ['a,b'],
  map: ['eu=a', 1],
  union: ['no', 1],
  secret: [[secretText]],
};

/** The same seed always gives the same scenario. */
export function generateScenario(seed: number): Scenario {
  const draws = new Draws(seed);
  // A secret's name is known to the whole process, so no other spec may use these as keys.
  const properties = ['generatedA', 'generatedB', 'generatedC', 'generatedD']
    .slice(0, draws.pick([1, 2, 3, 4]))
    .map((name) => property(draws, name));
  const declarations = {
    properties,
    hasMetadata: properties.some(({ source }) => source === 'annotation') || draws.chance(0.5),
    schema: draws.chance(0.05) ? 'incomplete' : draws.pick(['own', 'inherited']),
    hasAsynchronousValidator: draws.chance(0.02),
  } as const;
  const first: Start = { kind: 'start', fault: 'none', cache: 'kept' };
  const later = Array.from({ length: stepCount - 2 }, () =>
    draws.chance(0.4) ? release(draws, properties) : start(draws),
  );
  return { declarations, steps: [release(draws, properties), first, ...later] };
}

function property(draws: Draws, name: string): Property {
  const kind = draws.pick(Object.keys(valid) as Kind[]);
  const place = draws.pick(['outer', 'outer', 'nested', 'item']);
  // No validator declares a Set or a Map, and only a default lets a union convert.
  const hasValidator = kind !== 'set' && kind !== 'map';
  const source = draws.pick<Property['source']>([
    'annotation',
    hasValidator ? 'validator' : 'default',
    'default',
  ]);
  const isUntyped = kind !== 'number' && draws.chance(0.02);
  return {
    name,
    kind,
    source: kind === 'union' ? 'default' : isUntyped ? 'nothing' : source,
    place,
    isRenamed: place !== 'outer' && draws.chance(0.5),
    hasValidateNested: draws.chance(0.7),
    hasType: draws.chance(0.9),
  };
}

function release(draws: Draws, properties: readonly Property[]): Release {
  const entries = properties
    .filter(() => draws.chance(0.85))
    .map((each) => [each.name, entry(draws, each)] as const);
  const limit = draws.chance(0.05) ? 500 : draws.pick([undefined, 20, 30]);
  return { kind: 'release', entries: Object.fromEntries(entries), limit };
}

function entry(draws: Draws, { kind, isRenamed }: Property): Entry {
  const sample = draws.chance(0.07)
    ? { stored: draws.pick(invalid[kind]), meaning: undefined }
    : draws.pick(valid[kind]);
  return { ...sample, isInBase: draws.chance(0.3), isMisplaced: isRenamed && draws.chance(0.05) };
}

function start(draws: Draws): Start {
  const fault = draws.pick(['none', 'outage', 'lost data', 'unreadable base']);
  return { kind: 'start', fault, cache: draws.chance(0.2) ? 'lost' : 'kept' };
}
