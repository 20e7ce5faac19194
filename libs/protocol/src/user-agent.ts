/** What a client of this project says about itself in the header `User-Agent`. */
export interface ClientTraits {
  /** The app whose configuration it reads. */
  readonly app?: string | undefined;
  readonly env?: string | undefined;
  /** A random id of the client, the same on all of its connections. */
  readonly client?: string | undefined;
}

/** Longer names are cut, so that the header stays below the limits of servers and proxies. */
const charactersMax = 255;

/**
 * Formats the header: `conclave-node/VERSION (app=shop; env=dev; client=9f3k2a)`. Names may be any text. Whatever a
 * header cannot hold, or could be taken for the end of a field, becomes %XX.
 */
export function formatUserAgent(product: string, { app, env, client }: ClientTraits): string {
  const fields = Object.entries({ app, env, client }).flatMap(([name, value]) =>
    value === undefined || value === '' ? [] : [`${name}=${escaped(value)}`],
  );
  return fields.length === 0 ? product : `${product} (${fields.join('; ')})`;
}

/** Reads the traits from a header. Headers of other programs have none. */
export function parseUserAgent(header: string): ClientTraits {
  const [, comment] = /^conclave-[a-z]+\/[^ ()]+ \(([^()]*)\)$/.exec(header) ?? [];
  if (comment === undefined) return {};
  const fields = new Map(
    comment.split('; ').map((field) => {
      const at = field.indexOf('=');
      return [field.slice(0, at), unescaped(field.slice(at + 1))] as const;
    }),
  );
  return { app: fields.get('app'), env: fields.get('env'), client: fields.get('client') };
}

function escaped(text: string): string {
  const cut = text.slice(0, charactersMax).replace(/\p{Surrogate}/gu, '\ufffd');
  return encodeURIComponent(cut).replace(/[()]/g, (character) => (character === '(' ? '%28' : '%29'));
}

/** A malformed escape is no text of this project, and stays as it is. */
function unescaped(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}
