import { choices, type Shape } from './choices.js';

const names = Object.keys(choices) as (keyof Shape)[];

/** Every combination of the values of these choices. */
function combinations([name, ...others]: readonly (keyof Shape)[]): Partial<Shape>[] {
  if (name === undefined) return [{}];
  return combinations(others).flatMap((rest) => choices[name].map((value) => ({ [name]: value, ...rest })));
}

/** Each value is also paired with itself, so that rare values are preferred. */
function pairsOf(shape: Partial<Shape>): string[] {
  const values = names.filter((name) => name in shape).map((name) => `${name}=${shape[name]}`);
  return values.flatMap((first, index) => values.slice(index).map((second) => `${first} ${second}`));
}

/** Fills in the open choices, each with the value whose pairs are rarest in the earlier shapes. */
function complete(given: Partial<Shape>, earlier: readonly Shape[]): Shape {
  const uses = new Map<string, number>();
  for (const pair of earlier.flatMap(pairsOf)) uses.set(pair, (uses.get(pair) ?? 0) + 1);
  const novelty = (shape: Partial<Shape>): number =>
    pairsOf(shape).reduce((sum, pair) => sum + 0.25 ** (uses.get(pair) ?? 0), 0);
  let shape = given;
  for (const name of names.filter((candidate) => !(candidate in given))) {
    const candidates = choices[name].map((value) => ({ ...shape, [name]: value }));
    [shape] = candidates.sort((a, b) => novelty(b) - novelty(a));
  }
  return shape as Shape;
}

/** Adds a shape for each requirement that no shape meets yet. */
function extend(initial: readonly Shape[], requirements: readonly Partial<Shape>[]): readonly Shape[] {
  const shapes = [...initial];
  for (const required of requirements) {
    const matches = (shape: Shape): boolean =>
      names.every((name) => !(name in required) || shape[name] === required[name]);
    if (!shapes.some(matches)) shapes.push(complete(required, shapes));
  }
  return shapes;
}

/** Nest calls the hooks of these modules before the SDK's at the start, and after them at the stop. */
const earlyModules = { position: 'last', globalModule: true, queue: 'bullmq' } as const;

/** The applications of an ordinary run. */
export const sampleShapes = extend(
  [],
  [
    ...choices.nest.map((nest) => ({ ending: 'SIGTERM', nest, ...earlyModules }) as const),
    ...combinations(['ending']),
    ...combinations(['kind', 'nest']),
  ],
);

/** The applications of a full run. */
export const allShapes = extend(
  sampleShapes,
  names.flatMap((first, index) => names.slice(index + 1).flatMap((second) => combinations([first, second]))),
);
