import { Type } from 'class-transformer';
import {
  getMetadataStorage,
  IsBoolean,
  IsIn,
  IsInt,
  IsOptional,
  IsString,
  Max,
  registerDecorator,
  ValidateNested,
} from 'class-validator';
import { z } from 'zod';
import { ConfigClass, ConfigKey, Secret } from '../../../index.js';
import { type Declarations, defaultOf, keyOf, type Kind, type Property } from './scenario.js';

export const namespace = 'main';

type Class = new () => Record<string, unknown>;

interface Member {
  readonly name: string;
  readonly initial: () => unknown;
  readonly annotation: unknown;
  readonly decorators: readonly PropertyDecorator[];
}

const annotations: Readonly<Record<Kind, unknown>> = {
  boolean: Boolean,
  number: Number,
  string: String,
  list: Array,
  set: Set,
  map: Map,
  union: Object,
  secret: String,
};

const validators: Readonly<Partial<Record<Kind, PropertyDecorator>>> = {
  boolean: IsBoolean(),
  number: IsInt(),
  string: IsString(),
  list: IsString({ each: true }),
  secret: IsString(),
};

const generated: Class[] = [];

/** class-validator keeps every class and searches them all, which would slow down every later scenario. */
export function forgetGeneratedClasses(): void {
  const rulesByClass = Reflect.get(getMetadataStorage(), 'validationMetadatas') as Map<Class, unknown>;
  for (const each of generated.splice(0)) rulesByClass.delete(each);
}

/** Declares the generated class as a compiler would. */
export function settingsClass({ properties, hasMetadata, hasAsynchronousValidator }: Declarations): Class {
  const Settings = classOf(
    properties.map((each) => outerMember(each, hasMetadata)),
    hasMetadata,
  );
  if (hasAsynchronousValidator)
    registerDecorator({
      target: Settings,
      propertyName: properties[0]!.name,
      async: true,
      validator: { validate: async () => false },
    });
  ConfigClass({ namespace })(Settings);
  return Settings;
}

export function limitsClass({ schema }: Declarations): new () => { readonly limit: unknown } {
  class Limits {
    limit = 1;
  }
  ConfigKey('app.limit')(Limits.prototype, 'limit');
  const fields = schema === 'incomplete' ? {} : { limit: z.number().max(100).optional() };
  ConfigClass({ namespace, schema: z.object(fields) })(Limits);
  if (schema !== 'inherited') return Limits;
  class InheritedLimits extends Limits {}
  ConfigClass({ namespace })(InheritedLimits);
  return InheritedLimits;
}

/** The value of a generated property in an instance of its class. */
export function valueOf(settings: Readonly<Record<string, unknown>>, { name, place }: Property): unknown {
  const outer = settings[name];
  if (place === 'outer') return outer;
  const nested: unknown = place === 'item' ? (outer as readonly unknown[])[0] : outer;
  return (nested as Readonly<Record<string, unknown>> | undefined)?.[name];
}

function outerMember(property: Property, hasMetadata: boolean): Member {
  const { name, place, hasType, hasValidateNested } = property;
  const path = `app.${name}`;
  if (place === 'outer') return member(property, path);
  const Nested = classOf([member(property, keyOf(property))], hasMetadata);
  // Without `@Type`, only `@ValidateNested()` shows that the items have a class.
  const rules = hasValidateNested || (place === 'item' && !hasType) ? [ValidateNested()] : [];
  const decorators = [ConfigKey(path), ...rules];
  if (place === 'nested') return { name, initial: () => new Nested(), annotation: Object, decorators };
  const typed = hasType ? [...decorators, Type(() => Nested)] : decorators;
  return { name, initial: () => [], annotation: Array, decorators: typed };
}

function member({ name, kind, source }: Property, path: string): Member {
  const rules = [
    ...(source === 'validator' ? [validators[kind]!] : []),
    ...(kind === 'number' ? [Max(100)] : []),
    ...(kind === 'union' ? [IsIn([true, false, 'off'])] : []),
  ];
  const optional = rules.length > 0 && source !== 'default' ? [IsOptional()] : [];
  return {
    name,
    initial: () => (source === 'default' ? defaultOf(kind) : undefined),
    annotation: source === 'annotation' ? annotations[kind] : Object,
    decorators: [ConfigKey(path), ...rules, ...optional, ...(kind === 'secret' ? [Secret()] : [])],
  };
}

function classOf(members: readonly Member[], hasMetadata: boolean): Class {
  class Generated {
    [name: string]: unknown;

    constructor() {
      for (const { name, initial } of members) this[name] = initial();
    }
  }
  for (const { name, annotation, decorators } of members) {
    if (hasMetadata) Reflect.defineMetadata('design:type', annotation, Generated.prototype, name);
    for (const decorate of decorators) decorate(Generated.prototype, name);
  }
  generated.push(Generated);
  return Generated;
}
