import { failureStatus } from '@conclave/center-api';
import { type OpenAPIObject, type OperationObject, type SchemaObject } from '@nestjs/swagger';
import { MemberProcess } from '../members/member-process.js';
import { code, table } from './markdown.js';

type Schema = NonNullable<SchemaObject['items']>;

/** The sections of the page, with the `@ApiTags` of their controllers. */
const sections: Readonly<Record<string, readonly string[]>> = {
  'Environments, apps and namespaces': ['names'],
  'Drafts and configuration': ['namespaces', 'delivery', 'sharing'],
  Releases: ['releases'],
  'Rollouts and trials': ['rollouts', 'trials'],
  Approvals: ['approvals'],
  Instances: ['instances'],
  Secrets: ['secrets'],
  'Locks, elections and services': ['coordination'],
  'Scheduled jobs': ['scheduled-jobs'],
  'Tokens and users': ['securing', 'users'],
  'Sessions and sign-in': ['session', 'sign-in'],
  Webhooks: ['webhooks'],
  'Search, audit log and status': ['search', 'cluster', 'requests'],
};

/** Renders the config center's routes from the OpenAPI document that it serves. */
export async function routeTables(): Promise<string> {
  const { paths, components } = await openApi();
  const fields = new RequestFields(components?.schemas ?? {});
  const routes = Object.keys(paths)
    .sort()
    .flatMap((path) =>
      Object.entries(paths[path] as Record<string, OperationObject>).map(([method, operation]) => ({
        section: sectionOf(path, operation),
        cells: routeCells(`${method.toUpperCase()} ${shortPath(path)}`, operation, fields),
      })),
    );
  const statuses = Object.entries(failureStatus).sort(([, a], [, b]) => a - b);
  return [
    table(
      ['Code', 'HTTP status'],
      statuses.map(([name, status]) => [code(name), `${status}`]),
    ),
    ...Object.keys(sections).map((title) => {
      const rows = routes.filter(({ section }) => section === title).map(({ cells }) => cells);
      return `## ${title}\n\n${table(['Route', 'Query', 'Body', 'Status', 'Response'], rows)}`;
    }),
    `## Nested request objects\n\n${table(['Type', 'Fields'], fields.nestedRows())}`,
  ].join('\n');
}

/** Uses the built server, because the decorator metadata depends on the compiler. */
async function openApi(): Promise<OpenAPIObject> {
  const member = await MemberProcess.create('conclave');
  try {
    await member.start();
    const response = await fetch(`${member.url}/api/docs/openapi.json`);
    if (!response.ok)
      throw new Error(`the OpenAPI request returned ${response.status}: ${await response.text()}`);
    return (await response.json()) as OpenAPIObject;
  } finally {
    await member.remove();
  }
}

function sectionOf(path: string, { tags: [tag] = [] }: OperationObject): string {
  const title = Object.keys(sections).find((each) => sections[each].includes(tag));
  if (title === undefined) throw new Error(`${path}: add the tag ${tag} to a section in route-tables.ts`);
  return title;
}

function shortPath(path: string): string {
  return path.replace('/api/v1', '').replace('/envs/{env}/apps/{app}/namespaces/{namespace}', 'NS');
}

function routeCells(route: string, operation: OperationObject, fields: RequestFields): string[] {
  const { parameters = [], requestBody, responses, security } = operation;
  const query = parameters.flatMap((each) =>
    'in' in each && each.in === 'query' ? code(each.name + (each.required ? '' : '?')) : [],
  );
  const statuses = Object.keys(responses).filter((status) => status !== 'default');
  const [body, response] = [requestBody, responses[statuses[0]]].map((each) =>
    each !== undefined && 'content' in each ? each.content?.['application/json'].schema : undefined,
  );
  return [
    code(route) + (security?.length === 0 ? ' †' : ''),
    query.join(', '),
    body === undefined ? '' : fields.of(body),
    statuses.join(', '),
    response === undefined ? '' : code(typeOf(response)),
  ];
}

function typeOf(schema: Schema): string {
  if ('$ref' in schema) return schema.$ref.replace(/.*\//, '');
  if (schema.items !== undefined) return `${typeOf(schema.items).replace(/.*\|.*/, '($&)')}[]`;
  if (schema.enum !== undefined) return schema.enum.map((each) => JSON.stringify(each)).join('|');
  return (
    (schema.allOf ?? schema.anyOf ?? schema.oneOf)?.map(typeOf).join('|') ?? String(schema.type ?? 'unknown')
  );
}

/** Lists the fields of request bodies, and collects the object types that they refer to. */
class RequestFields {
  private readonly nested = new Map<string, string>();

  constructor(private readonly schemas: Readonly<Record<string, Schema>>) {}

  of(schema: Schema): string {
    if ('$ref' in schema) return this.of(this.schemas[typeOf(schema)]);
    const { properties = {}, required = [] } = schema;
    const optional = Object.keys(properties).filter((name) => !required.includes(name));
    return [
      ...required.map((name) => this.field(name, properties[name])),
      ...optional.map((name) => this.field(`${name}?`, properties[name])),
    ].join(', ');
  }

  nestedRows(): string[][] {
    return [...this.nested].map(([type, fields]) => [code(type), fields]).sort();
  }

  private field(name: string, schema: Schema): string {
    const type = typeOf(schema);
    const item = type.replace('[]', '');
    if (item in this.schemas) this.nested.set(item, this.of(this.schemas[item]));
    return code(type === 'string' ? name : `${name}:${type}`);
  }
}
