import { type InputsOf } from '../values/converted-values.js';

interface Issue {
  readonly message: string;
  readonly path?: readonly (PropertyKey | { readonly key: PropertyKey })[] | undefined;
}

type Result =
  | { readonly value: unknown; readonly issues?: undefined }
  | { readonly issues: readonly Issue[] };

/** The common interface of schema libraries, https://standardschema.dev, version 1. */
export interface StandardSchema {
  readonly '~standard': {
    readonly version: 1;
    readonly vendor: string;
    readonly validate: (value: unknown) => Result | Promise<Result>;
  };
}

export interface SchemaUse {
  /** The name of the config class. */
  readonly name: string;
  /** The declared properties. The output must have each one that has a value. */
  readonly properties: readonly string[];
  /** The output is the whole value, so a transform may use up a property instead of returning it. */
  readonly mayConsume?: boolean;
  readonly pathOf: (property: string) => string | undefined;
  readonly redact?: (message: string, property: string) => string;
}

/** Returns the output of the schema, or violations that begin with their path in the document. */
export function applySchema(
  schema: StandardSchema,
  values: object,
  use: SchemaUse,
): { readonly value: unknown } | { readonly violations: readonly string[] } {
  const result = schema['~standard'].validate(values);
  if (result instanceof Promise) {
    result.catch(() => undefined);
    return { violations: [`the schema of ${use.name} is asynchronous; use a synchronous one`] };
  }
  if (result.issues !== undefined) return { violations: result.issues.map((issue) => sentence(issue, use)) };
  const omitted = omittedProperties(use.properties, values, result.value);
  const read = use.mayConsume === true && omitted.length > 0 ? propertiesReadBy(schema, values) : new Set();
  const violations = omitted
    .filter((property) => !read.has(property))
    .map((property) => `${use.pathOf(property) ?? property}: ${omissionMessage(use.name, property)}`);
  return violations.length === 0 ? { value: result.value } : { violations };
}

function propertiesReadBy(schema: StandardSchema, values: object): ReadonlySet<PropertyKey> {
  const read = new Set<PropertyKey>();
  const get = (target: object, property: PropertyKey): unknown => {
    read.add(property);
    return Reflect.get(target, property);
  };
  void schema['~standard'].validate(new Proxy(values, { get }));
  return read;
}

/** The properties that have a value in the input of a schema, and are missing from its output. */
export function omittedProperties(
  properties: readonly string[],
  input: object,
  output: unknown,
): readonly string[] {
  return properties.filter((name) => Reflect.get(input, name) !== undefined && !(name in Object(output)));
}

export function omissionMessage(className: string, property: string): string {
  return `${className}.${property} has a value, but the schema's output lacks it; add it to the schema, or remove the property`;
}

function sentence({ message, path = [] }: Issue, { pathOf, redact }: SchemaUse): string {
  const [property, ...below] = path.map((step) => String(typeof step === 'object' ? step.key : step));
  if (property === undefined) return message;
  return `${[pathOf(property) ?? property, ...below].join('.')}: ${redact?.(message, property) ?? message}`;
}

/** What shows the structure of a Zod or Valibot schema. The standard has nothing for it. */
interface ObjectSchema {
  readonly shape?: object;
  readonly def?: {
    readonly checks?: readonly { readonly _zod?: { readonly def: { readonly check: string } } }[];
  };
  readonly entries?: object;
  readonly pipe?: unknown;
}

/** An object schema converts each property from its own input, unless a transform of the whole object follows. */
export function schemaInputs(schema: StandardSchema): InputsOf {
  return (property) => {
    const { shape, def, entries, pipe } = schema as ObjectSchema;
    const isRewritten = def?.checks?.some(({ _zod: rule }) => rule?.def.check === 'overwrite') === true;
    const fields = Array.isArray(pipe) || isRewritten ? undefined : (shape ?? entries);
    return fields !== undefined && property in fields ? [property] : undefined;
  };
}
