import {
  type ActivityEntry,
  type App,
  type AppToken,
  type AuditPage,
  type Failure,
  type Found,
  type InstancePage,
  type NamespaceState,
  type NamespaceSummary,
  type SearchResult,
  type Securing,
} from '@conclave/center-api';
import { type Page, type Route } from 'playwright-core';

const rows = 5_000;
/** The number of rows on a page of the audit, the activity and the releases. */
const pageRows = 100;

/** Returns what the page gets instead of an answer of the center. */
export type Answer = (path: string, search: URLSearchParams, answer: unknown) => unknown;

/** Changes the answers of the center before the browser gets them. */
export async function changeAnswers(page: Page, change: Answer): Promise<void> {
  await page.route('**/api/v1/**', async (route) => {
    const { pathname, searchParams } = new URL(route.request().url());
    const path = pathname.replace('/api/v1', '');
    // The environments stay unchanged, because the frame of the page needs them.
    if (path === '/envs' || path === '/live') return route.continue();
    const response = await route.fetch().catch(() => undefined);
    // The member has ended.
    if (response === undefined) return route.abort();
    return response.ok()
      ? route.fulfill({ response, json: change(path, searchParams, await response.json()) })
      : route.fulfill({ response });
  });
}

/** Replaces every answer by an error. */
export async function refuseAll(page: Page): Promise<void> {
  const failure: Failure = {
    code: 'defect',
    message: 'The config center could not read the store. Nothing was changed; try again.',
  };
  const refuse = (route: Route): Promise<void> =>
    route.request().url().endsWith('/envs')
      ? route.continue()
      : route.fulfill({ status: 500, json: failure });
  await page.route('**/api/v1/**', refuse);
}

/** The answers of an empty center. */
export const emptied: Answer = (_, __, answer) => {
  if (Array.isArray(answer)) return [];
  const fields = answer as Partial<NamespaceState & AuditPage & SearchResult & Securing>;
  if (fields.entries !== undefined) return { ...fields, entries: [], hasMore: false };
  if ('rows' in fields) return { rows: [], hasMore: false };
  if ('recordsLogins' in fields) return { ...fields, envs: [] };
  if ('labelGroups' in fields) return { total: 0, apps: [], groups: [], labelGroups: [], labelGroupCount: 0 };
  if ('counts' in fields && 'states' in fields) {
    const counts = Object.fromEntries(Object.keys(fields.counts as object).map((name) => [name, 0]));
    return { items: [], offset: 0, total: 0, counts, states: [] };
  }
  if ('items' in fields) return { items: [], total: 0, incomplete: [] };
  if (fields.found !== undefined) return { ...fields, found: [] };
  if (fields.clients !== undefined) return { ...fields, clients: [] };
  return fields.current === undefined ? fields : { ...fields, current: null, draft: null };
};

/** The answers for a large company. */
export const multiplied: Answer = (path, search, answer) => {
  switch (path) {
    case '/apps':
      return repeated(answer as readonly App[], (app, at) => ({ ...app, name: `${app.name}-${at}` }));
    case '/namespaces':
      return search.has('app')
        ? answer
        : repeated(answer as readonly NamespaceSummary[], (each, at) => ({
            ...each,
            app: `${each.app}-${at}`,
          }));
    case '/instances/page': {
      const page = answer as InstancePage;
      const count = Number(search.get('limit'));
      const items = repeated(
        page.items,
        (each, at) => ({ ...each, instance: `${each.instance}-${at}` }),
        count,
      );
      return { ...page, items, total: rows, counts: { ...page.counts, all: rows } };
    }
    case '/securing': {
      const securing = answer as Securing;
      const clients = repeated(securing.clients, (each, at) => ({ ...each, app: `${each.app}-${at}` }));
      return { ...securing, clients };
    }
    case '/tokens':
      return repeated(answer as readonly AppToken[], (each, at) => ({ ...each, name: `${each.name}${at}` }));
    case '/activity':
      return repeated(answer as readonly ActivityEntry[], numbered, pageRows);
    case '/audit': {
      const page = answer as AuditPage;
      return { ...page, entries: repeated(page.entries, numbered, pageRows), hasMore: true };
    }
    case '/search': {
      const result = answer as SearchResult;
      const found = repeated(result.found, (each: Found, at) => ({ ...each, app: `${each.app}-${at}` }), 40);
      return { ...result, found };
    }
    default:
      return isState(answer) ? { ...answer, ...longDocument(answer) } : answer;
  }
};

function numbered(entry: ActivityEntry, at: number): ActivityEntry {
  return { ...entry, id: `${entry.id}-${at}` };
}

/** Repeats the rows until there are enough. The first copy is unchanged. */
function repeated<Row>(
  all: readonly Row[],
  name: (row: Row, at: number) => Row,
  count = rows,
): readonly Row[] {
  const [first] = all;
  if (first === undefined) return [];
  return Array.from({ length: count }, (_, at) => {
    const row = all[at % all.length] ?? first;
    return at < all.length ? row : name(row, at);
  });
}

function isState(answer: unknown): answer is NamespaceState {
  return typeof answer === 'object' && answer !== null && 'current' in answer;
}

function longDocument({ current, draft }: NamespaceState): Partial<NamespaceState> {
  const lines = Array.from({ length: rows }, (_, at) => `service-${at}:\n  timeout: ${at}ms`).join('\n');
  return {
    current: current && { ...current, content: `${current.content}\n${lines}\n` },
    draft: draft && { ...draft, content: `${draft.content}\n${lines}\n` },
  };
}
