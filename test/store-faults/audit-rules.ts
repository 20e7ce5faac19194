import { type ActivityEntry } from '@conclave/center-api';
import { type Example, type Request } from '../isolation/example.js';

/** The fields of a body that name the object of the request. */
const nameFields = ['name', 'app', 'namespace', 'issuer', 'account', 'prefix'];

/** Says what the caller's new entries lack. Undefined when one of them names the change. */
export function problemOf(
  route: Example['route'],
  request: Request,
  entries: readonly ActivityEntry[],
): string | undefined {
  if (entries.length === 0) return 'there is no entry';
  const names = namesOf(route, request);
  const about = entries.filter((entry) => names.every((name) => JSON.stringify(entry).includes(name)));
  if (about.length === 0) return `no entry names ${names.join(' and ')}: ${JSON.stringify(entries)}`;
  // A PATCH has settings as its body.
  const values: readonly unknown[] = request.method === 'PATCH' ? Object.values(request.body) : [];
  const recorded: readonly unknown[] = about.flatMap(({ settings = [] }) =>
    settings.map(({ after }) => after),
  );
  const missing = values.filter((value) => !recorded.includes(value));
  return missing.length === 0 ? undefined : `no entry has the new value ${JSON.stringify(missing)}`;
}

/** The last parameter of the path that is no generated ID, and the names in the body. */
function namesOf(route: Example['route'], { url, body }: Request): readonly string[] {
  const segments = url.replace('/api/v1', '').split('?')[0].split('/');
  const parameters = route
    .split('/')
    .flatMap((part, at) => (/^\{(?!id\}|trial\})/.test(part) ? decodeURIComponent(segments[at]) : []));
  const { documents = [] } = body as { readonly documents?: readonly object[] };
  const named = [body, ...documents].flatMap((part) =>
    nameFields.map((field): unknown => Reflect.get(part, field)),
  );
  return [...parameters.slice(-1), ...named.filter((name) => typeof name === 'string')];
}
