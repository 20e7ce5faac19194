/**
 * The path prefix under which a proxy serves the member, such as `/conclave`; empty without one. It is taken from this
 * script's own URL, so neither the proxy nor the member needs a setting.
 */
export const basePath: string =
  /^(.*)\/console\/assets\/[^/]+$/.exec(new URL(import.meta.url).pathname)?.[1] ?? '';

/**
 * The page links its icon and styles relative to the URL at which it was loaded. This keeps those links valid after
 * the router changes the URL.
 */
export function pinBaseUrl(): void {
  const base = document.createElement('base');
  base.href = location.origin + location.pathname;
  document.head.prepend(base);
}
