import stripJsonComments from 'strip-json-comments';
import { type PinnedState } from './cache-store.js';

const pinnedVersion = 1;

/**
 * Parses a file that an operator wrote by hand: `{ "version": 1, "entries": { "<name>": <value>, … } }`.
 * Comments and trailing commas are allowed, and a file that is entirely commented out has no entries.
 *
 * @throws Error that says what is wrong with the file.
 */
export function decodePinned(text: string, source: string): PinnedState {
  const json = stripJsonComments(text, { trailingCommas: true });
  if (json.trim() === '') return { source, entries: new Map() };
  let value: unknown;
  try {
    value = JSON.parse(json);
  } catch (error) {
    throw new Error(`it is not JSON: ${(error as Error).message}`);
  }
  const { version, entries } = (value ?? {}) as { readonly version?: unknown; readonly entries?: unknown };
  if (version !== pinnedVersion) {
    throw new Error(
      `its "version" is ${JSON.stringify(version) ?? 'missing'}; this SDK reads version ${pinnedVersion}`,
    );
  }
  if (typeof entries !== 'object' || entries === null || Array.isArray(entries)) {
    throw new Error('its "entries" is not an object; write { "version": 1, "entries": { … } }');
  }
  return { source, entries: new Map(Object.entries(entries)) };
}
