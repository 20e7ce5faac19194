// Reads every GET route that a center describes, so that an upgrade test cannot omit a kind of row.
import { type SearchResult, type StatusIssue } from '@conclave/center-api';
import { type OpenAPIObject, type ParameterObject } from '@nestjs/swagger';
import { Contract } from '../../isolation/contract.js';

/** Sends an authenticated GET request for a path. */
export type Get = (path: string) => Promise<Response>;

type Found = SearchResult['found'][number];
type Parameters = Readonly<Record<string, string | undefined>>;

/** These report the running processes, and no stored row. */
const liveRoutes = new Set(['/cluster', '/cluster/metrics', '/info', '/rejected-logins', '/securing']);

/** These describe the responding center: when it first saw a lock, a lease's time left, and its keyring's path. */
const liveFields = new Set(['since', 'remainingSeconds', 'file']);

function storedPart(key: string, value: unknown): unknown {
  // Equally good search results are in the order in which a center indexed them.
  if (key === 'found')
    return releasedOnly(value as Found[]).toSorted((a, b) => placeOf(a).localeCompare(placeOf(b)));
  if (key === 'issues') return withoutRepeats(value as StatusIssue[]);
  return liveFields.has(key) ? undefined : value;
}

/** A center of 0.6.0 finds neither drafted nor inherited values. */
function releasedOnly(found: readonly Found[]): readonly Found[] {
  return found.filter(({ isDraft, inheritedFrom }) => isDraft === undefined && inheritedFrom === undefined);
}

/** A center of 0.6.0 lists a failed verdict in addition to the rejection, crash or health check that has caused it. */
function withoutRepeats(issues: readonly StatusIssue[]): readonly StatusIssue[] {
  return issues.filter((issue) => {
    if (issue.kind !== 'release' || issue.cause !== 'observed') return true;
    const others = issues.filter((each) => each !== issue && each.app === issue.app);
    return !others.flatMap(releasesOf).some(({ namespace }) => namespace === issue.namespace);
  });
}

function releasesOf(issue: StatusIssue): readonly { readonly namespace: string }[] {
  if (issue.kind === 'instances') return issue.failedReleases ?? [];
  return issue.kind === 'release' ? [issue] : [];
}

const placeOf = ({ env, app, namespace }: Found): string => [env, app, namespace].join('/');

function pathOf(route: string, required: readonly ParameterObject[], values: Parameters): string | undefined {
  const query = new URLSearchParams();
  let path = route;
  for (const { name, in: place } of required) {
    const value = values[name];
    if (value === undefined) return undefined;
    if (place === 'path') path = path.replace(`{${name}}`, encodeURIComponent(value));
    else query.set(name, value);
  }
  return `/api/v1${path}?${query.toString()}`;
}

/** Returns the requests that succeed with any of these sets of parameters. Fails if a route has none. */
export async function findViews(get: Get, parameterSets: readonly Parameters[]): Promise<string[]> {
  const document = (await (await get('/api/docs/openapi.json')).json()) as OpenAPIObject;
  const views: string[] = [];
  const unread: string[] = [];
  for (const [name, { parameters = [] }] of new Contract(document).operations) {
    const [method, route] = name.split(' ');
    if (method !== 'GET' || liveRoutes.has(route)) continue;
    // `past` needs one of its optional parameters. Other optional parameters would only narrow a list.
    const required = (parameters as ParameterObject[]).filter((each) => each.required || each.name === 'at');
    const before = views.length;
    for (const path of new Set(parameterSets.map((values) => pathOf(route, required, values))))
      if (path !== undefined && (await get(path)).ok) views.push(path);
    if (views.length === before) unread.push(route);
  }
  if (unread.length > 0) throw new Error(`no parameters for these routes: ${unread.join(', ')}`);
  return views;
}

/** A client error is a valid view of a row that no longer exists. Two equal server errors must not pass for agreement. */
export async function readView(get: Get, path: string): Promise<{ readonly body: unknown }> {
  const response = await get(path);
  const text = await response.text();
  if (response.status >= 500) throw new Error(`GET ${path} failed with ${response.status}: ${text}`);
  return { body: JSON.parse(text, storedPart) };
}
