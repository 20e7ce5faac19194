import { hash } from 'node:crypto';
import { type ConfigTree, type ConfigValue, renderDocument, unflatten } from '@conclave/config-model';

export const formats = ['yaml', 'json', 'properties'] as const;
export const shapes = ['flat', 'nested'] as const;

export interface DocumentOrder {
  readonly seed: number;
  readonly keys: number;
  /** Default: YAML. */
  readonly format?: (typeof formats)[number];
  /** Default: nested. */
  readonly shape?: (typeof shapes)[number];
}

export interface GeneratedDocument {
  readonly format: (typeof formats)[number];
  readonly content: string;
  readonly tree: ConfigTree;
  /** The path of the first value, which a table shows without scrolling. */
  readonly firstPath: string;
  /** The path of an integer that the seed has chosen. */
  readonly path: string;
}

/** None of them looks like the name of a secret. */
const words = [
  'cache',
  'mail',
  'queue',
  'cart',
  'retry',
  'pool',
  'limit',
  'host',
  'price',
  'tax',
  'log',
  'feed',
];
const keysPerGroup = 50;

/** The same order always gives the same document. Nested paths have two to four levels. */
export function generateDocument(order: DocumentOrder): GeneratedDocument {
  const { seed, keys, format = 'yaml', shape = 'nested' } = order;
  const random = (purpose: string, bound: number): number =>
    hash('sha256', `${seed} ${purpose}`, 'buffer').readUInt32BE() % bound;
  const word = (purpose: string): string => words[random(purpose, words.length)];
  const parentsOf = (at: number): string[] => {
    const group = Math.floor(at / keysPerGroup);
    const below = [word(`section ${Math.floor(at / 10)}`), word(`part ${Math.floor(at / 5)}`)];
    return [`${word(`group ${group}`)}${group}`, ...below.slice(0, random(`depth ${group}`, 3))];
  };
  const chosen = random('chosen', keys);
  const values = new Map<string, ConfigValue>();
  for (let at = 0; at < keys; at += 1) {
    const number = random(`value ${at}`, 100_000);
    const kinds = [
      number,
      number % 2 === 0,
      `${word(`text ${at}`)}-${number}`,
      `https://${number}.example/v1`,
    ];
    const path = [...(shape === 'nested' ? parentsOf(at) : []), `${word(`name ${at}`)}${at}`].join('.');
    values.set(path, at === chosen ? number : kinds[random(`kind ${at}`, kinds.length)]);
  }
  const tree = unflatten(values);
  const paths = [...values.keys()];
  const content = renderDocument(format, values, tree);
  return { format, content, tree, firstPath: paths[0], path: paths[chosen] };
}
