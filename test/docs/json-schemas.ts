import { type SchemaObject } from '@nestjs/swagger';
import ts from 'typescript';

type Schema = NonNullable<SchemaObject['items']>;

/** OpenAPI 3.0 has no type `null`. */
const onlyNull: Schema = { type: 'object', nullable: true, enum: [null] };

/** Converts TypeScript types to OpenAPI 3.0 schemas of their JSON form. */
export class JsonSchemas {
  /** The schemas of named types, which other schemas refer to. */
  readonly components: Record<string, Schema> = {};
  private readonly names = new Map<string, ts.Type>();

  constructor(private readonly checker: ts.TypeChecker) {}

  /** @param path Names the type in errors. @throws when JSON cannot represent the type. */
  of(type: ts.Type, path: string): Schema {
    const name = this.nameOf(type);
    if (name === undefined) return this.inline(type, path);
    if (!this.names.has(name)) {
      this.names.set(name, type);
      const description = this.descriptionOf(type.aliasSymbol ?? type.symbol);
      this.components[name] = { ...description, ...this.inline(type, name) };
    }
    if (this.names.get(name) !== type) throw new Error(`${path}: two types are named ${name}; rename one`);
    return { $ref: `#/components/schemas/${name}` };
  }

  /** Names the project's interfaces and aliases. `NamePage<Queue>` becomes `NamePageOfQueue`. */
  private nameOf(type: ts.Type): string | undefined {
    const symbol = type.aliasSymbol ?? type.getSymbol();
    const declaration = symbol?.declarations?.[0];
    if (symbol === undefined || declaration === undefined) return undefined;
    if (!ts.isInterfaceDeclaration(declaration) && !ts.isTypeAliasDeclaration(declaration)) return undefined;
    if (declaration.getSourceFile().fileName.includes('/typescript/lib/')) return undefined;
    if (declaration.typeParameters === undefined) return symbol.name;
    const typeArguments = type.aliasTypeArguments ?? this.checker.getTypeArguments(type as ts.TypeReference);
    const names = typeArguments.map((each) => this.nameOf(each));
    return names.includes(undefined) ? undefined : `${symbol.name}Of${names.join('And')}`;
  }

  private inline(type: ts.Type, path: string): Schema {
    const { checker } = this;
    const is = (flags: ts.TypeFlags): boolean => (type.flags & flags) !== 0;
    if (is(ts.TypeFlags.Unknown)) return {};
    if (is(ts.TypeFlags.Null)) return onlyNull;
    if (is(ts.TypeFlags.Boolean)) return { type: 'boolean' };
    if (is(ts.TypeFlags.BooleanLiteral)) return { type: 'boolean', enum: [type === checker.getTrueType()] };
    if (type.isStringLiteral()) return { type: 'string', enum: [type.value] };
    if (type.isNumberLiteral()) return { type: 'number', enum: [type.value] };
    if (is(ts.TypeFlags.StringLike)) return { type: 'string' };
    if (is(ts.TypeFlags.NumberLike)) return { type: 'number' };
    if (type.isUnion()) return this.union(type, path);
    if (checker.isArrayType(type) || checker.isTupleType(type)) {
      return { type: 'array', items: this.of(type.getNumberIndexType()!, `${path}[]`) };
    }
    if (is(ts.TypeFlags.Object | ts.TypeFlags.Intersection) && type.getCallSignatures().length === 0) {
      return this.object(type, path);
    }
    throw new Error(`${path}: the type ${checker.typeToString(type)} has no JSON form`);
  }

  private union(type: ts.UnionType, path: string): Schema {
    const { checker } = this;
    const defined = checker.getNonNullableType(type);
    if (defined !== type && this.nameOf(type) === undefined) {
      const schema = this.of(defined, path);
      return type.types.includes(checker.getNullType()) ? { anyOf: [schema, onlyNull] } : schema;
    }
    const members = type.types.filter((each) => (each.flags & ts.TypeFlags.Undefined) === 0);
    const strings = members.filter((each) => each.isStringLiteral());
    const booleans = members.filter((each) => (each.flags & ts.TypeFlags.BooleanLiteral) !== 0);
    const merged = new Set<ts.Type>([...strings, ...(booleans.length === 2 ? booleans : [])]);
    const schemas: Schema[] = members.filter((each) => !merged.has(each)).map((each) => this.of(each, path));
    if (strings.length > 0) schemas.push({ type: 'string', enum: strings.map(({ value }) => value).sort() });
    if (booleans.length === 2) schemas.push({ type: 'boolean' });
    // The compiler orders a union by when it first saw each member, which unrelated code can change.
    const sorted = schemas.sort((a, b) => (JSON.stringify(a) < JSON.stringify(b) ? -1 : 1));
    return sorted.length === 1 ? sorted[0] : { anyOf: sorted };
  }

  private object(type: ts.Type, path: string): Schema {
    const fields = type
      .getProperties()
      .map((symbol) => ({ symbol, type: this.checker.getTypeOfSymbol(symbol) }));
    const properties = fields
      .filter((field) => (field.type.flags & (ts.TypeFlags.Undefined | ts.TypeFlags.Never)) === 0)
      .map(({ symbol, type: field }): [string, Schema] => {
        const schema = this.of(field, `${path}.${symbol.name}`);
        const description = this.descriptionOf(symbol);
        // OpenAPI 3.0 ignores the siblings of a reference.
        const isWrapped = '$ref' in schema && description !== undefined;
        return [symbol.name, { ...description, ...(isWrapped ? { allOf: [schema] } : schema) }];
      });
    const required = fields
      .filter((field) => !this.checker.isTypeAssignableTo(this.checker.getUndefinedType(), field.type))
      .map(({ symbol }) => symbol.name);
    const values = type.getStringIndexType();
    return {
      type: 'object',
      ...(properties.length === 0 ? {} : { properties: Object.fromEntries(properties) }),
      ...(required.length === 0 ? {} : { required }),
      ...(values === undefined ? {} : { additionalProperties: this.of(values, `${path}[key]`) }),
    };
  }

  private descriptionOf(symbol: ts.Symbol): { readonly description: string } | undefined {
    const text = ts.displayPartsToString(symbol.getDocumentationComment(this.checker));
    return text === '' ? undefined : { description: text.replace(/\s+/g, ' ') };
  }
}
