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
  if (result.issues === undefined) return { value: result.value };
  return { violations: result.issues.map((issue) => sentence(issue, use)) };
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
