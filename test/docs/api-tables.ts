import { type MethodDefinition } from '../../apps/server/src/engine/requests/method-definition.js';
import { methodTable } from '../../apps/server/src/engine/requests/method-table.js';
import { unservedMethods } from '../../apps/server/src/engine/requests/unserved-methods.js';
import { table } from './markdown.js';

const needs = { true: 'yes', false: 'no', undefined: 'per request' } as const;

const callers = { nothing: 'anonymous', user: 'any user', administrator: 'root' } as const;

function row({ path, json, access, onLearner, inDoubt, needsLeader }: MethodDefinition): string[] {
  const who = typeof access === 'function' ? 'per request' : callers[access];
  const leader = needs[`${typeof needsLeader === 'boolean' ? needsLeader : undefined}`];
  return [path.slice(1), jsonPaths(json), who, leader, onLearner ? 'yes' : 'no', inDoubt ? 'yes' : 'no'];
}

function jsonPaths(json: readonly string[]): string {
  return json.map((path) => `\`/v3/${path}\``).join(' ');
}

/** Renders the server's method table as Markdown. */
export function apiTables(): string {
  return [
    table(
      ['Method', 'JSON path', 'Access', 'Needs a leader', 'On learners', 'On diverged members'],
      methodTable.map(row),
    ),
    '## Unsupported methods\n',
    'These return `Unimplemented`.\n',
    table(
      ['Method', 'JSON path'],
      unservedMethods.map(({ path, json }) => [path.slice(1), jsonPaths(json)]),
    ),
  ].join('\n');
}
