import { Secret, type Values } from './values.js';

/** The variables of a `.env` export, as `docs/guides/import-export.md` describes them. Secrets stay encrypted. */
export function variablesOf(values: Values): Readonly<Record<string, string>> {
  return Object.fromEntries(
    [...values].flatMap(([path, value]) => (value === null ? [] : [[variableOf(path), textOf(value)]])),
  );
}

/** No nested key of the simulator has an upper-case letter, which would begin a new word. */
function variableOf(path: string): string {
  return path.includes('.') ? path.replaceAll('.', '_').toUpperCase() : path;
}

function textOf(value: unknown): string {
  if (typeof value === 'string') return value;
  if (value instanceof Secret) return value.ciphertext;
  return JSON.stringify(value, (_, leaf: unknown) => (leaf instanceof Secret ? leaf.ciphertext : leaf));
}
