import { type DocumentText } from '../drafts/change-notes.js';
import { ConfigModelError } from '../error.js';
import { parseStored } from '../formats/document.js';
import { typedValue } from '../formats/typed-value.js';
import { isVariableName } from '../output/variables.js';
import { readValue } from '../read-value.js';
import { type ConfigTree, type ConfigValue } from '../value.js';

const upperCaseName = /^[A-Z][A-Z0-9_]*$/;

/** True for the text of a JSON map or list. */
export function isJsonContainer(text: string): boolean {
  if (!/^\s*[[{]/.test(text)) return false;
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}

/** The part of {@link keepsAsText} that needs no document. */
export function mayBeVariableText(path: string, text: string): boolean {
  // Ciphertext inside a string would never be decrypted.
  if (!isVariableName(path) || /"enc:v\d+:/.test(text)) return false;
  return isJsonContainer(text) || typeof typedValue(text) !== 'string';
}

/**
 * Returns a check of whether text that would parse as JSON is stored as it was typed, because its path is an
 * environment variable:
 * - A variable that holds text keeps its type, because its readers may compare it with `'true'`.
 * - As a map, `ACCOUNT={"id":1}` would be delivered as `ACCOUNT_ID`, and the application would lose `ACCOUNT`.
 *
 * @param document the one that is edited, with the values that it inherits.
 */
export function keepsAsText(
  namespace: string,
  { format, content }: DocumentText,
): (path: string, text: string) => boolean {
  try {
    const document = parseStored(format, content);
    const isEnvFile = hasOnlyVariables(namespace, document.tree);
    return (path, text) => {
      if (format === 'text' || !mayBeVariableText(path, text)) return false;
      const before = readValue(document, path) ?? undefined;
      const isVariable = isEnvFile || upperCaseName.test(path);
      if (!isJsonContainer(text)) return isVariable && typeof before === 'string';
      // A list is delivered under its own name, so a new one can keep its type.
      if (before === undefined) return isEnvFile && upperCaseName.test(path) && /^\s*\{/.test(text);
      return isScalar(before) && (isVariable || isJsonContainer(String(before)));
    };
  } catch (error) {
    // The edit itself reports an invalid draft.
    if (error instanceof ConfigModelError) return () => false;
    throw error;
  }
}

/** {@link keepsAsText} for the text of a map or list only. */
export function keepsJsonAsText(
  namespace: string,
  document: DocumentText,
): (path: string, text: string) => boolean {
  const isText = keepsAsText(namespace, document);
  return (path, text) => isJsonContainer(text) && isText(path, text);
}

/** True for a document without maps whose names are mostly upper case, and for an empty one named `env`. */
function hasOnlyVariables(namespace: string, tree: ConfigTree): boolean {
  const entries = Object.entries(tree);
  if (!entries.every(([, value]) => isScalar(value) || Array.isArray(value))) return false;
  const upperCase = entries.filter(([name]) => upperCaseName.test(name)).length;
  return entries.length === 0 ? namespace === 'env' : upperCase * 2 > entries.length;
}

function isScalar(value: ConfigValue): boolean {
  return value === null || typeof value !== 'object';
}
