import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { type MethodDefinition } from '../../apps/server/src/engine/requests/method-definition.js';
import { methodTable } from '../../apps/server/src/engine/requests/method-table.js';
import { unservedMethods } from '../../apps/server/src/engine/requests/unserved-methods.js';
import { repositoryRoot } from './source-tree.js';

const page = join(repositoryRoot, 'docs/reference/api.md');
const isUpdate = process.env['UPDATE_API_PAGE'] === '1';

const needs = { true: 'yes', false: 'no', undefined: 'as asked' } as const;

const callers = { nothing: 'everybody', user: 'every user', administrator: 'root' } as const;

function row({ path, json, access, onLearner, inDoubt, needsLeader }: MethodDefinition): string {
  const who = typeof access === 'function' ? 'as asked' : callers[access];
  const leader = needs[`${typeof needsLeader === 'boolean' ? needsLeader : undefined}`];
  const cells = [path.slice(1), jsonPaths(json), who, leader, onLearner ? 'yes' : '', inDoubt ? 'yes' : ''];
  return `| ${cells.join(' | ')} |`;
}

function jsonPaths(json: readonly string[]): string {
  return json.map((path) => `\`/v3/${path}\``).join(' ');
}

/** The tables of the page, made from the server's own table of methods. */
function tables(): string {
  return [
    '| method | JSON | who, with authentication | needs a leader | on learners | with data in doubt |',
    '|---|---|---|---|---|---|',
    ...methodTable.map(row),
    '',
    '## Not served yet',
    '',
    'These are answered `Unimplemented`.',
    '',
    '| method | JSON |',
    '|---|---|',
    ...unservedMethods.map(({ path, json }) => `| ${path.slice(1)} | ${jsonPaths(json)} |`),
    '',
  ].join('\n');
}

it('docs/reference/api.md lists the methods as the server serves them', () => {
  const text = readFileSync(page, 'utf8');
  const begin = text.indexOf('| method |');
  if (isUpdate) return writeFileSync(page, text.slice(0, begin) + tables());
  expect(text.slice(begin), 'UPDATE_API_PAGE=1 writes the page anew').toBe(tables());
});
