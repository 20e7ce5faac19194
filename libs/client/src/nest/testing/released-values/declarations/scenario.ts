export type Kind = 'boolean' | 'number' | 'string' | 'list' | 'set' | 'map' | 'union' | 'secret';

/** One property of the generated class. A number may be at most 100. */
export interface Property {
  readonly name: string;
  readonly kind: Kind;
  /** What shows the type. */
  readonly source: 'annotation' | 'validator' | 'default' | 'nothing';
  /** In the config class itself, in a nested class, or in the class of a list's items. */
  readonly place: 'outer' | 'nested' | 'item';
  /** A nested property reads another key than its name. */
  readonly isRenamed: boolean;
  readonly hasValidateNested: boolean;
  /** `@Type` names the class of the items. */
  readonly hasType: boolean;
}

export interface Declarations {
  readonly properties: readonly Property[];
  /** False as under tsx. Otherwise a decorated property without an annotation has the type `Object`. */
  readonly hasMetadata: boolean;
  /** The schema of the second class, which allows a `limit` of at most 100. */
  readonly schema: 'own' | 'inherited' | 'incomplete';
  readonly hasAsynchronousValidator: boolean;
}

/** A stored value. The generator knows its meaning, so the model needs no conversion of its own. */
export interface Sample {
  readonly stored: unknown;
  /** Undefined if the property must reject it. */
  readonly meaning: unknown;
}

export interface Entry extends Sample {
  readonly isInBase: boolean;
  /** It is stored under the name of a property that reads another key. */
  readonly isMisplaced: boolean;
}

/** One release of the namespace together with its base. */
export interface Release {
  readonly kind: 'release';
  /** By property. */
  readonly entries: Readonly<Record<string, Entry>>;
  readonly limit: number | undefined;
}

export interface Start {
  readonly kind: 'start';
  /** An outage ends after the start. Data stays lost, and a base unreadable, until the next release. */
  readonly fault: 'none' | 'outage' | 'lost data' | 'unreadable base';
  readonly cache: 'kept' | 'lost';
}

export interface Scenario {
  readonly declarations: Declarations;
  readonly steps: readonly (Release | Start)[];
}

export const secretText = 'blue-heron-lake';

/** No sample has the meaning of its default, so a default in place of a release always shows. */
export function defaultOf(kind: Kind): unknown {
  const defaults = { boolean: true, number: 1, string: 'a', union: true, secret: '' };
  return { ...defaults, list: [], set: new Set(), map: new Map() }[kind];
}

/** The key of a property in the object of its nested class. */
export function keyOf({ name, isRenamed }: Property): string {
  return isRenamed ? `${name}-key` : name;
}
