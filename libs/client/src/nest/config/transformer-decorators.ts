// Finds the decorators of class-transformer on a property. The package does not export what they record, so this reads
// its storage module. A bundler can give that module a separate, empty copy. Then a converted sample shows them.
import { withoutExit } from '../../base/exit-guard.js';
import { installedPeer, optionalPeer } from '../module/optional-peer.js';
import { isPlain, type PlainToInstance } from './declared-types.js';

type Type = new () => object;

interface ClassTransformer {
  readonly plainToInstance: PlainToInstance;
  Type(type: () => unknown): PropertyDecorator;
}

interface TypeRecord {
  readonly typeFunction?: (context: object) => unknown;
  readonly reflectedType?: unknown;
}

interface Storage {
  findTypeMetadata(owner: object, property: string): TypeRecord | undefined;
  findTransformMetadatas(owner: object, property: string, direction: number): readonly unknown[];
}

export interface TransformerDecorators {
  readonly hasTransform: boolean;
  /** The constructor that `@Type` names, for the property or its items. */
  readonly cast: unknown;
}

/** `TransformationType.PLAIN_TO_CLASS`. */
const toClass = 0;

export const transformer = (): ClassTransformer =>
  optionalPeer('class-transformer', 'classes with @ConfigClass');

const known = new WeakMap<object, Map<string, TransformerDecorators>>();

export function transformerDecorators(owner: Type, property: string): TransformerDecorators {
  return known.getOrInsert(owner, new Map()).getOrInsertComputed(property, () => {
    const storage = sharedStorage();
    return storage === undefined ? sampled(owner, property) : recorded(storage, owner, property);
  });
}

let shared: { readonly storage: Storage | undefined } | undefined;

/** Undefined unless the decorators write to this storage. */
function sharedStorage(): Storage | undefined {
  if (shared === undefined) {
    class Probe {}
    installedPeer<ClassTransformer>('class-transformer')?.Type(() => Probe)(Probe.prototype, 'probe');
    const storage = installedPeer<{ readonly defaultMetadataStorage?: Storage }>(
      'class-transformer/cjs/storage.js',
    )?.defaultMetadataStorage;
    shared = { storage: storage?.findTypeMetadata(Probe, 'probe') && storage };
  }
  return shared.storage;
}

function recorded(storage: Storage, owner: Type, property: string): TransformerDecorators {
  const { typeFunction, reflectedType } = storage.findTypeMetadata(owner, property) ?? {};
  return {
    hasTransform: storage.findTransformMetadatas(owner, property, toClass).length > 0,
    // The function can choose the class by a value, which it does not get here.
    cast:
      typeFunction === undefined
        ? reflectedType
        : (unlessFailed(() => typeFunction({ newObject: {}, object: {}, property })) ?? undefined),
  };
}

/** A `@Transform` that returns the sample unchanged stays unknown. */
function sampled(owner: Type, property: string): TransformerDecorators {
  const convert = (values: object): object | undefined =>
    unlessFailed(() => transformer().plainToInstance(owner, values, { exposeDefaultValues: true }));
  if (convert({}) === undefined) return { hasTransform: false, cast: undefined };
  const resultOf = (sample: unknown): unknown => Reflect.get(convert({ [property]: sample }) ?? {}, property);
  const list = resultOf([{}]);
  const [item] = Array.isArray(list) || list instanceof Set ? (list as Iterable<unknown>) : [];
  const cast: unknown = item === undefined || item === null || isPlain(item) ? undefined : item.constructor;
  const isChanged = (text: string): boolean => resultOf(text) !== text;
  const castsText = [Boolean, Number, Date].some((type) => type === cast);
  const isIgnored = typeof Reflect.get(convert({})!, property) === 'function';
  return {
    hasTransform: !isIgnored && (item === undefined || (!castsText && ['1', ' A,b '].some(isChanged))),
    cast,
  };
}

function unlessFailed<T>(work: () => T): T | undefined {
  try {
    return withoutExit(work);
  } catch {
    return undefined;
  }
}
