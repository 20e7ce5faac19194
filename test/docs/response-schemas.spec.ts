import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import ts from 'typescript';
import { expect, it, onTestFinished } from 'vitest';
import { repositoryRoot } from '../members/member-process.js';
import { JsonSchemas } from './json-schemas.js';
import { readPage } from './markdown.js';
import { programOf, responseSchemasModule } from './response-schemas.js';

it("the OpenAPI response schemas match the controllers' return types", () => {
  const path = 'apps/center/src/application/generated/response-schemas.ts';
  const expected = responseSchemasModule();
  if (process.env['UPDATE_DOCS'] === '1') writeFileSync(join(repositoryRoot, path), expected);
  expect(readPage(path), 'the schemas are stale; run `npm run docs`').toBe(expected);
});

it('converts types to schemas, and rejects those that JSON cannot represent', () => {
  const folder = mkdtempSync(join(tmpdir(), 'conclave-schemas-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const file = join(folder, 'types.ts');
  writeFileSync(
    file,
    `interface Tree {
       /** The kind. */
       kind?: 'b' | 'a';
       parent: Tree | null;
       sizes: Record<string, number[]>;
     }
     interface Big { revision: bigint }
     interface Mapped { rows: Map<string, string> }
     interface Unresolved { row: import('elsewhere').Row }`,
  );
  const program = programOf([file]);
  const checker = program.getTypeChecker();
  const schemas = new JsonSchemas(checker);
  const [tree, big, mapped, unresolved] = program
    .getSourceFile(file)!
    .statements.filter(ts.isInterfaceDeclaration)
    .map((node) => () => schemas.of(checker.getTypeAtLocation(node), 'route'));
  const reference = tree();
  expect(schemas.components['Tree']).toEqual({
    type: 'object',
    required: ['parent', 'sizes'],
    properties: {
      kind: { description: 'The kind.', type: 'string', enum: ['a', 'b'] },
      parent: { anyOf: [reference, { type: 'object', nullable: true, enum: [null] }] },
      sizes: { type: 'object', additionalProperties: { type: 'array', items: { type: 'number' } } },
    },
  });
  expect(big).toThrow('Big.revision: the type bigint has no JSON form');
  expect(mapped).toThrow(/^Mapped\.rows\..* has no JSON form/);
  expect(unresolved).toThrow(/^Unresolved\.row: .* has no JSON form/);
});
