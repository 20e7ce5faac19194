import { CenterError, type NamePage, type NameQuery, type NameScope } from '@conclave/center-api';
import { unknownEnv } from '../config/base/known-names.js';
import { type ConfigSession } from '../config/base/session.js';
import { positiveInteger } from '../config/base/words.js';

const pageMax = 100;
const defaultEnv = 'dev';

export interface ListFlags {
  readonly app?: string;
  readonly limit: string;
  readonly contended?: boolean;
}

export interface Scoped {
  readonly scope: NameScope;
}

/** @param isFiltered false to ignore the command's own filter, such as `--contended`. */
export type ReadPage<Item> = (query: NameQuery, isFiltered: boolean) => Promise<NamePage<Item>>;

/** @throws CenterError `not-found` (rejects) for a misspelled environment. */
export async function readPages<Item extends Scoped>(
  session: ConfigSession,
  text: string | undefined,
  { app, limit }: ListFlags,
  read: ReadPage<Item>,
): Promise<NamePage<Item>> {
  const query = {
    env: session.env,
    ...(app === undefined ? {} : { app }),
    ...(text === undefined ? {} : { text }),
  };
  const page = await readUpTo(Number(positiveInteger('--limit', limit)), query, read);
  const { terminal } = session;
  if (page.next !== undefined)
    terminal.tell(`showing ${page.items.length} of ${page.total}; filter the list or raise --limit`);
  for (const prefix of page.incomplete)
    terminal.tell(`${prefix} is incomplete: the center may not read it, or it has too many keys`);
  await explainEmpty(session, query, page, read);
  return page;
}

export async function readUpTo<Item>(
  wanted: number,
  query: NameQuery,
  read: ReadPage<Item>,
): Promise<NamePage<Item>> {
  let page = await read({ ...query, limit: Math.min(pageMax, wanted) }, true);
  const items = [...page.items];
  while (page.next !== undefined && items.length < wanted) {
    page = await read({ ...query, after: page.next, limit: Math.min(pageMax, wanted - items.length) }, true);
    items.push(...page.items);
  }
  return { ...page, items };
}

/**
 * If the environment has no match, names those that have one, and checks its name. Locks and jobs need no environment
 * in the catalog, so an unknown one is an error only if it has none of them, and if it can be a misspelling.
 */
export async function explainEmpty<Item extends Scoped>(
  { center, terminal, env }: ConfigSession,
  query: NameQuery,
  page: NamePage<Item>,
  read: ReadPage<Item>,
): Promise<void> {
  if (mayHaveOwn(page)) return;
  const known = await center.envs();
  for (const { name } of known.filter((each) => each.name !== env)) {
    // Global names are in the list of every environment.
    const count =
      (await read({ ...query, env: name, limit: 1 }, true).then(({ total }) => total, noneIfForbidden)) -
      page.total;
    if (count > 0)
      terminal.tell(`${name} has ${count} ${count === 1 ? 'match' : 'matches'}; pass --env ${name}`);
  }
  if (known.some(({ name }) => name === env) || mayHaveOwn(await read({ env, limit: pageMax }, false)))
    return;
  const error = unknownEnv(env, known);
  if (page.total === 0 && known.length > 0 && env !== defaultEnv) throw error;
  // Clients that use only global names have no reason to create the default environment.
  if (page.total === 0 || env !== defaultEnv) terminal.tell(error.message);
}

function mayHaveOwn({ items, next }: NamePage<Scoped>): boolean {
  return next !== undefined || items.some(({ scope }) => scope.kind !== 'global');
}

function noneIfForbidden(error: unknown): number {
  if (error instanceof CenterError && error.code === 'forbidden') return 0;
  throw error;
}
