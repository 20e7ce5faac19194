import { type SchemaObject } from '@nestjs/swagger';

type Schema = NonNullable<SchemaObject['items']>;

/** What `npm run docs` extracts from the controllers. TypeScript's types do not exist at run time. */
export interface ResponseSchemas {
  /** By method and path, such as `GET /api/v1/apps/{app}`. A route without a schema has no response body. */
  readonly routes: Readonly<Record<string, { readonly isAnonymous?: true; readonly schema?: Schema }>>;
  readonly components: Readonly<Record<string, Schema>>;
}
