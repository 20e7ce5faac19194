import { type OpenAPIObject, type OperationObject, type ResponseObject } from '@nestjs/swagger';
import { Ajv } from 'ajv';
import { type Response } from './world.js';

/** The route table and the response schemas of an OpenAPI document. */
export class Contract {
  /** By method and path, without `/api/v1`. */
  readonly operations = new Map<string, OperationObject>();
  private readonly ajv = new Ajv({ strict: false, inlineRefs: false, code: { optimize: false } });

  constructor(readonly document: OpenAPIObject) {
    for (const [path, item] of Object.entries(document.paths)) {
      for (const [method, operation] of Object.entries(item as Record<string, OperationObject>)) {
        this.operations.set(`${method.toUpperCase()} ${path.replace('/api/v1', '')}`, operation);
      }
    }
    for (const [name, schema] of Object.entries(document.components?.schemas ?? {})) {
      this.ajv.addSchema(closed(schema), `schema:${name}`);
    }
  }

  /** Returns how a response differs from its description. */
  violationsOf(route: string, { status, body }: Response): string[] {
    if (status >= 400) return this.violationsOfType('Failure', body);
    const described = this.operations.get(route)?.responses[status] as ResponseObject | undefined;
    if (described === undefined) return [`the status ${status} is not described`];
    const schema = described.content?.['application/json']?.schema;
    if (schema === undefined) return body === undefined ? [] : ['the body is not described'];
    if (this.ajv.getSchema(`schema:${encodeURIComponent(route)}`) === undefined) {
      this.ajv.addSchema(closed(schema), `schema:${encodeURIComponent(route)}`);
    }
    return this.violationsOfType(encodeURIComponent(route), body);
  }

  violationsOfType(name: string, value: unknown): string[] {
    if (this.ajv.validate(`schema:${name}`, value)) return [];
    return this.ajv.errors!.map(
      ({ instancePath, message, params }) => `${instancePath} ${message} ${JSON.stringify(params)}`,
    );
  }
}

/** Clients must accept new fields. The test does not, because an undescribed field may be an internal one. */
function closed(schema: object): object {
  return JSON.parse(JSON.stringify(schema), (key, value: unknown) => {
    if (key === '$ref') return String(value).replace('#/components/schemas/', 'schema:');
    const isObjectSchema =
      typeof value === 'object' && value !== null && Reflect.get(value, 'type') === 'object';
    return isObjectSchema ? { additionalProperties: false, ...value } : value;
  }) as object;
}
