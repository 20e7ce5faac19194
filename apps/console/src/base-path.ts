/**
 * The path prefix under which a proxy serves the member, such as `/conclave`; empty without one. It is taken from this
 * script's own URL, so neither the proxy nor the member needs a setting.
 */
export const basePath: string =
  /^(.*)\/console\/assets\/[^/]+$/.exec(new URL(import.meta.url).pathname)?.[1] ?? '';
