import { type Draw } from '../../simulator/world/fate.js';
import { type Place } from '../world/cast.js';
import { type World } from '../world/world.js';

/** What every operation has. Those about an app or an environment ignore the rest of the place. */
export interface Target extends Place {
  /** Its position in the seed's full sequence. It makes values and names unique. */
  readonly serial: number;
}

/**
 * An operation is plain data that is drawn before the run, and is valid in any state. So the shrinker can remove
 * any operation, and any of its `options`.
 */
export interface Operation extends Target {
  readonly kind: string;
  readonly args: object;
  readonly options: object;
}

export interface DrawContext extends Target {
  /** Another namespace of the same app, which the preceding operations have edited. */
  readonly sibling: string | undefined;
}

export interface Kind<Args = object, Options = object> {
  /** The relative frequency. */
  readonly weight: number;
  /** Kinds that users usually perform next in the same place. One of them follows in most cases. */
  readonly next?: readonly string[];
  args?(draw: Draw, context: DrawContext): Args;
  options?(draw: Draw, context: DrawContext): Options;
  run(world: World, operation: Target & Args & Partial<Options>): Promise<unknown> | void;
}

export type Kinds = Readonly<Record<string, Kind>>;

/** Infers the types of `run` from `args` and `options`. */
export function kind<Args extends object = object, Options extends object = object>(
  definition: Kind<Args, Options>,
): Kind {
  return definition;
}

export function sometimes<T>(draw: Draw, probability: number, value: T): T | undefined {
  return draw.chance(probability) ? value : undefined;
}

export function describe({ kind: name, env, name: namespace, args, options }: Operation): string {
  const fields = Object.entries({ ...args, ...options })
    .filter(([, value]) => value !== undefined)
    .map(([field, value]) =>
      value === true ? field : `${field}=${typeof value === 'string' ? value : JSON.stringify(value)}`,
    );
  return [name, ...(name === 'wait' ? [] : [`${env}/${namespace}`]), ...fields].join(' ');
}
