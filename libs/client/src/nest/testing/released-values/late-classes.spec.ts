import { describe, expect, it } from 'vitest';
import { runScenario } from './run-scenario.js';
import {
  type ClassName,
  type Documents,
  type Namespace,
  type Setup,
  type Step,
  type Values,
} from './scenario.js';

const plain = { dependents: [], validator: 'none', restartOnly: 'none' } as const;
const release = (documents: Documents): Step => ({ kind: 'release', documents });
const register = (name: ClassName): Step => ({ kind: 'register', classes: [name] });
const override = (namespace: Namespace, values: Values): Step => ({ kind: 'override', namespace, values });

function start(classes: readonly ClassName[], up: 'auto' | 'manual' = 'manual'): Step {
  return { kind: 'start', host: 'client', up, cache: 'kept', classes };
}

async function check(setup: Setup, ...steps: readonly Step[]): Promise<void> {
  expect((await runScenario({ setup, steps }))?.problems).toBeUndefined();
}

describe('a class that rejects a release at its start', () => {
  it('withdraws its base from a namespace that has since rejected another release', () =>
    check(
      { ...plain, classes: { x: 'b', y: 'a' }, dependents: ['a', 'b'] },
      start(['y', 'x']),
      release({ base: { baseId: 11, x: -11 } }),
      start(['y']),
      release({ a: { id: 12, y: -12 } }),
      register('x'),
    ));

  it('withdraws its other part, which runs with an earlier override', () =>
    check(
      { ...plain, classes: { x: 'b', y: 'a' }, dependents: ['b'] },
      start(['y', 'x']),
      release({ base: { baseId: 11, x: -11 }, a: { id: 12, y: -12 } }),
      start(['y']),
      override('a', { y: 13 }),
      override('a', { x: 14 }),
      register('x'),
    ));

  it('withdraws its other part after the validator has rejected a later release', () =>
    check(
      { ...plain, classes: { x: 'b', y: 'b', z: 'a' }, dependents: ['b'], validator: 'async' },
      start(['x', 'z']),
      start(['y', 'z']),
      release({ base: { baseId: 11, x: -11 }, a: { id: 12 } }),
      release({ a: { id: 13, v: -13 } }),
      register('x'),
    ));

  it('does not run a rejected release that a later one has replaced', () =>
    check(
      { ...plain, classes: { x: 'a', y: 'a' }, dependents: ['a'] },
      start(['x']),
      release({ a: { id: 11, y: -11 } }),
      release({ base: { baseId: 12, x: -12 }, b: { id: 13 } }),
      { kind: 'rollback', names: ['a'] },
      start(['x'], 'auto'),
      release({ a: { id: 14, x: -14 } }),
      register('y'),
    ));

  it('returns all classes to the cache instead of running alone what the others reject', () =>
    check(
      { ...plain, classes: { x: 'a', y: 'a' } },
      start(['y']),
      start(['x']),
      release({ a: { id: 11, y: -11 } }),
      release({ a: { id: 12, x: -12 } }),
      register('y'),
    ));

  it('does not roll back a restart-only value that a serving process has', () =>
    check(
      { ...plain, classes: { x: 'a', y: 'b' }, restartOnly: 'property' },
      start(['x'], 'auto'),
      release({ a: { id: 11, x: -11 } }),
      { kind: 'start', host: 'nest', up: 'auto', cache: 'kept', classes: ['y'] },
      register('x'),
    ));

  it('does not hold back a namespace whose cache has only that release', () =>
    check(
      { ...plain, classes: { x: 'b', y: 'a' } },
      start(['y']),
      release({ a: { id: 11, y: -11 }, b: { id: 12 } }),
      register('x'),
      start(['y']),
      register('x'),
    ));
});

describe('the cache of a process with a late class', () => {
  it('does not keep a base that was saved before the class could reject it', () =>
    check(
      { ...plain, classes: { x: 'a', y: 'b', z: 'a' }, dependents: ['a'] },
      start(['z']),
      release({ base: { baseId: 11, z: -11 } }),
      start(['y']),
      release({ a: { id: 12 }, b: { id: 13, y: -13 } }),
      register('z'),
      start(['y', 'x'], 'auto'),
    ));

  it('has the release that the class has joined through an override', () =>
    check(
      { ...plain, classes: { x: 'b', y: 'b', z: 'a' } },
      start(['z', 'x']),
      release({ a: { id: 12, z: -12 }, b: { id: 13, y: -13 } }),
      start(['x'], 'auto'),
      register('y'),
      release({ b: { id: 15, x: -15 } }),
      override('b', { y: 16 }),
      start(['x']),
    ));

  it('drops a namespace that lacks its part of a release which runs from the cache', () =>
    check(
      { ...plain, classes: { x: 'a', y: 'b' }, dependents: ['a', 'b'] },
      start(['x']),
      release({ base: { baseId: 11, x: -11 }, a: { id: 12, y: 12 }, b: { id: 13, x: -13 } }),
      register('y'),
      release({ base: { baseId: 15, y: -15 } }),
      start(['y']),
      start(['y']),
      register('x'),
    ));
});
