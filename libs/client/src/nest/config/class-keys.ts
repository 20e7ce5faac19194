import { type ConfigValue, type DeclaredKey, type DeclaredType, pathSegment } from '@conclave/config-model';
import { type ConfigPropertyOptions } from '../../config/model/config-class.js';
import { typeOfValue } from '../../config/serving/declarations.js';
import { objectsIn } from '../../config/values/objects-in.js';
import { defaultsOf, isInstanceOfClass } from './declared-types.js';
import { firstInstanceIn, textsIn } from './secret-owners.js';
import { secretsOf } from './secrets.js';
import { nestedClassOf, propertiesOf } from './nested-classes.js';
import { keysOf } from './property-options.js';
import { propertyType } from './property-type.js';

type Type = new () => object;
type Members = Readonly<Record<string, unknown>>;

interface Scope {
  /** The classes that contain the property, innermost last. */
  readonly owners: readonly Type[];
  /** False with a schema: class-validator may not be installed, and the schema knows the nested keys. */
  readonly isDecorated: boolean;
}

const typeNames = new Map<unknown, DeclaredType>([
  [String, 'string'],
  [Number, 'number'],
  [BigInt, 'number'],
  [Boolean, 'boolean'],
  [Array, 'array'],
]);

/** The keys of a decorated class and of the classes nested in it. */
export function classKeys(
  type: Type,
  properties: Readonly<Record<string, ConfigPropertyOptions>>,
  isDecorated: boolean,
): readonly DeclaredKey[] {
  const initial = defaultsOf(type.prototype as object);
  return Object.entries(properties).flatMap(([name, options]) =>
    propertyKeys({ owners: [type], isDecorated }, name, {
      ...options,
      default: options.default ?? initial[name],
    }),
  );
}

function propertyKeys(scope: Scope, name: string, options: ConfigPropertyOptions): readonly DeclaredKey[] {
  const { path = name, default: initial, parse } = options;
  const owner = scope.owners.at(-1)!;
  const designed: unknown = Reflect.getMetadata('design:type', owner.prototype as object, name);
  const isUnion = scope.isDecorated && propertyType(owner, name)?.source === 'union';
  const type =
    parse === undefined && !isUnion ? (typeNames.get(designed) ?? typeOfValue(initial)) : undefined;
  if (secretsOf(owner.prototype as object).has(name)) return [{ path, type, secret: true }];
  if (parse !== undefined) return [{ path }];
  const whole: DeclaredKey = hasSecretOwner(initial)
    ? { path, type }
    : { path, type, default: initial as ConfigValue };
  const nested = nestedClassOf(owner, name) ?? (firstInstanceIn(initial)?.constructor as Type | undefined);
  if (nested === undefined) return [whole];
  if (scope.owners.includes(nested)) return [{ path }];
  const isCollection = [Array, Map, Set].some((each) => designed === each || initial instanceof each);
  const inner = { ...scope, owners: [...scope.owners, nested] };
  const members = isCollection ? memberKeys(inner, `${path}.*`, undefined) : memberKeys(inner, path, initial);
  if (scope.isDecorated && !isCollection && members.length > 0) return members;
  const secrets = members.filter(({ secret }) => secret === true);
  const mayShowSecret = secrets.length > 0 && textsIn(initial).length > 0;
  return [mayShowSecret ? { path, type } : whole, ...secrets];
}

function hasSecretOwner(initial: unknown): boolean {
  return [...objectsIn(initial).keys()].some(
    (each) => isInstanceOfClass(each) && secretsOf(Object.getPrototypeOf(each) as object).size > 0,
  );
}

function memberKeys(scope: Scope, path: string, given: unknown): readonly DeclaredKey[] {
  const type = scope.owners.at(-1)!;
  const initial: Members = {
    ...defaultsOf(type.prototype as object),
    ...(typeof given === 'object' ? given : {}),
  };
  const keys = keysOf(type.prototype as object);
  return [...new Set([...propertiesOf(type), ...Object.keys(initial)])].flatMap((name) => {
    const key = keys.get(name);
    return propertyKeys(scope, name, {
      path: `${path}.${key?.path ?? pathSegment(name)}`,
      default: key?.default ?? initial[name],
    });
  });
}
