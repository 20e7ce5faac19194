import { type ConfigTree, sameValue } from '@conclave/config-model';
import { configClass, type ConfigClassRef } from './config-class.js';
import { checkedDefaults, convertedLike, keysOfDefaults, pathOfName } from './default-shape.js';
import { type StandardSchema } from './standard-schema.js';

/** Turns each default that declares no type into `never`, so that passing it is a compile error. */
export type CheckedShape<Shape> = Shape extends StandardSchema | string | number | boolean
  ? Shape
  : Shape extends readonly (infer Item)[]
    ? readonly CheckedShape<Item>[]
    : Shape extends object
      ? keyof Shape extends never
        ? never
        : { readonly [Name in keyof Shape]-?: CheckedShape<Shape[Name]> }
      : never;

/** The value of `config.ref(namespace, shape)`: the output of a schema, or the types of default values. */
export type ConfigValueOf<Shape> = Shape extends StandardSchema
  ? Shape['~standard'] extends { readonly types?: { readonly output: infer Output } | undefined }
    ? Output
    : object
  : Shape extends string
    ? string
    : Shape extends number
      ? number
      : Shape extends boolean
        ? boolean
        : Shape extends readonly (infer Item)[]
          ? readonly ([Item] extends [never] ? unknown : ConfigValueOf<Item>)[]
          : { readonly [Name in keyof Shape]: ConfigValueOf<Shape[Name]> };

interface KnownClass {
  readonly namespace: string;
  readonly shape: StandardSchema | ConfigTree;
  readonly configClass: ConfigClassRef<object>;
}

/** Builds the config classes of `config.ref(namespace, shape)`. Equal defaults, or the same schema, get the same class. */
export class InlineClasses {
  private readonly known: KnownClass[] = [];

  /** @throws InvalidArgumentError */
  of(namespace: string, given: unknown): ConfigClassRef<object> {
    const name = `ref('${namespace}')`;
    const shape = isSchema(given) ? given : checkedDefaults(name, given);
    const found = this.known.find((each) => each.namespace === namespace && isSameShape(each.shape, shape));
    if (found !== undefined) return found.configClass;
    const created = isSchema(shape)
      ? configClass({ name, namespace, schema: shape })
      : classOfDefaults(name, namespace, shape);
    this.known.push({ namespace, shape, configClass: created });
    return created;
  }
}

/** The properties are the value's own keys, as handlers and resources expect. The center learns each leaf. */
function classOfDefaults(name: string, namespace: string, defaults: ConfigTree): ConfigClassRef<object> {
  const keys = keysOfDefaults(defaults);
  return configClass({
    name,
    namespace,
    properties: Object.fromEntries(Object.keys(defaults).map((key) => [key, { path: pathOfName(key) }])),
    declare: () => keys,
    validate: (values) => convertedLike(defaults, values),
  });
}

/** A schema of ArkType is a function. */
function isSchema(shape: unknown): shape is StandardSchema {
  return '~standard' in Object(shape);
}

function isSameShape(a: KnownClass['shape'], b: KnownClass['shape']): boolean {
  return isSchema(a) || isSchema(b) ? a === b : sameValue(a, b);
}
