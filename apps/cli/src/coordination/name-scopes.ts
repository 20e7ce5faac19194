import { CenterError, type NameQuery, type NameScope } from '@conclave/center-api';
import { type Scope, scopedNamePrefix, type ScopeFolder } from '@conclave/config-model';
import { type ConfigSession } from '../config/base/session.js';
import { commandLine } from '../config/base/words.js';
import { UsageError } from '../exit-codes.js';
import { explainEmpty, type ReadPage, readUpTo, type Scoped } from './name-lists.js';

/** The center searches for parts of names, so a short one can have many matches. */
const searchedMax = 1_000;
const scopesShown = 5;

export interface NameFlags {
  readonly app?: string;
  readonly scope?: 'env' | 'global';
  readonly keyPrefix?: string;
  readonly rwlock?: boolean;
}

interface Named extends Scoped {
  readonly id: string;
  readonly name: string;
  readonly kind?: string;
}

export function idOf({ env }: ConfigSession, folder: ScopeFolder, name: string, flags: NameFlags): string {
  if (name === '') throw new UsageError('the name is empty; pass a name from the list');
  return scopedNamePrefix({ scope: scopeOf(env, flags), folder, name }).slice(0, -1);
}

/** Like {@link idOf}, but a unique name needs no scope. Only for reading: a command that writes must not guess. */
export async function findId(
  session: ConfigSession,
  folder: ScopeFolder,
  name: string,
  flags: NameFlags,
  read: ReadPage<Named>,
): Promise<string> {
  const query = { env: session.env, text: name };
  if (name === '' || (flags.app ?? flags.scope ?? flags.keyPrefix) !== undefined) {
    const id = idOf(session, folder, name, flags);
    if (flags.scope !== 'global') await checkEnvironment(session, query, read);
    return id;
  }
  const page = await readUpTo(searchedMax, query, read);
  if (page.next !== undefined) throw missingScope();
  const found = page.items.filter(
    (each) => each.name === name && (flags.rwlock !== true || each.kind === 'rwlock'),
  );
  const scopes = [...new Set(found.map(({ scope }) => flagsOf(scope)))];
  if (scopes.length > 1)
    throw new UsageError(
      `'${name}' exists in ${scopes.length} scopes; pass ${scopes.slice(0, scopesShown).join(' or ')}`,
    );
  const match = found.find(({ kind }) => kind !== 'rwlock') ?? found[0];
  if (match !== undefined) {
    if (!session.isJson) session.terminal.tell(`scope: ${scopes[0]}`);
    return match.id;
  }
  await explainEmpty(session, query, page, read);
  const group = folder === 'schedules' ? 'jobs' : folder === 'elections' ? folder : 'locks';
  const list = commandLine([group, 'list', '--env', session.env]);
  const message = `'${name}' is not among the current ${group} that you can view; check the name: ${list}`;
  throw new CenterError({ code: 'not-found', reason: 'unknown-name', message });
}

/** A free lock leaves no trace, so in a wrong environment a held one would look free. */
async function checkEnvironment(
  session: ConfigSession,
  query: NameQuery,
  read: ReadPage<Named>,
): Promise<void> {
  try {
    await explainEmpty(session, query, await readUpTo(searchedMax, query, read), read);
  } catch (error) {
    // The command's own request reports any other failure better.
    if (!(error instanceof CenterError) || error.reason === 'unknown-name') throw error;
  }
}

function flagsOf({ kind, app, keyPrefix }: NameScope): string {
  return kind === 'app' ? `--app ${app}` : `--scope ${kind}${keyPrefix ? ` --key-prefix ${keyPrefix}` : ''}`;
}

function scopeOf(env: string, { app, scope, keyPrefix }: NameFlags): Scope {
  if (scope === 'global') return { kind: scope, keyPrefix: keyPrefix ?? '' };
  if (keyPrefix !== undefined)
    throw new UsageError('--key-prefix applies only to global names; add --scope global');
  if (scope === 'env') return { kind: scope, env };
  if (app !== undefined) return { kind: 'app', env, app };
  throw missingScope();
}

function missingScope(): UsageError {
  return new UsageError(
    'the scope is missing; pass --app APP, --scope env, or --scope global for clients without a scope',
  );
}
