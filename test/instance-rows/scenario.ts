import { Draws } from '../../libs/client/src/nest/testing/released-values/draws.js';

/** A client that the application opens, with `createClient` or through `ConclaveModule`. */
export interface Opening {
  readonly kind: 'client' | 'module';
  readonly uses: 'env' | 'billing' | 'lock' | 'nothing';
  /** The option in which it differs from the other clients. */
  readonly differs: 'none' | 'labels' | 'auth' | 'instanceId' | 'report';
  readonly up: 'auto' | 'manual';
}

export type Action =
  | ({ readonly type: 'open' } & Opening)
  /** `which` selects one of the open clients. */
  | { readonly type: 'markUp' | 'stopAcquiring' | 'close' | 'crash'; readonly which: number }
  | { readonly type: 'release'; readonly namespace: 'env' | 'billing'; readonly isValid: boolean }
  /** Kills the process, and starts another one after this time. */
  | { readonly type: 'kill'; readonly downMs: number };

export interface Scenario {
  readonly launcher: 'node' | 'preload' | 'wrapper';
  /** The rows are recorded after each pause that is not 0. */
  readonly steps: readonly { readonly action: Action; readonly pauseMs: number }[];
}

type Kinds = readonly Opening['kind'][];

const stepsPerScenario = 10;

export function scenarioOf(seed: number): Scenario {
  const draws = new Draws(seed);
  const launcher = draws.pick(['node', 'preload', 'wrapper']);
  const kinds = draws.pick<Kinds>([['client'], ['module'], ['client', 'module']]);
  const steps = Array.from({ length: stepsPerScenario }, (_, at) => ({
    action: at === 0 ? opening(draws, kinds) : actionOf(draws, kinds),
    pauseMs: at === stepsPerScenario - 1 ? 20_000 : draws.pick([0, 5_000, 5_000]),
  }));
  return { launcher, steps };
}

function actionOf(draws: Draws, kinds: Kinds): Action {
  if (draws.chance(0.35)) return opening(draws, kinds);
  if (draws.chance(0.12)) return { type: 'kill', downMs: draws.pick([1_000, 20_000]) };
  if (draws.chance(0.2))
    return { type: 'release', namespace: draws.pick(['env', 'billing']), isValid: draws.chance(0.7) };
  const type = draws.pick(['markUp', 'markUp', 'stopAcquiring', 'close', 'close', 'close', 'crash']);
  return { type, which: draws.pick([0, 1, 2, 3, 4, 5]) };
}

function opening(draws: Draws, kinds: Kinds): Action {
  return {
    type: 'open',
    kind: draws.pick(kinds),
    uses: draws.pick(['env', 'env', 'billing', 'billing', 'lock', 'nothing']),
    differs: draws.chance(0.7) ? 'none' : draws.pick(['labels', 'auth', 'instanceId', 'report']),
    up: draws.pick(['auto', 'auto', 'manual']),
  };
}
