import { type DocumentText } from '../drafts/change-notes.js';
import { ConfigModelError } from '../error.js';
import { parseStored } from '../formats/document.js';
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

/** The part of {@link keepsJsonAsText} that needs no document. */
export function mayBeVariableJson(path: string, text: string): boolean {
  // Ciphertext inside a string would never be decrypted.
  return isVariableName(path) && isJsonContainer(text) && !/"enc:v\d+:/.test(text);
}

/**
 * Returns a check of whether JSON that is set at a path is the text of an environment variable. As a map,
 * `ACCOUNT={"id":1}` would be delivered as `ACCOUNT_ID`, and the application would lose `ACCOUNT`.
 *
 * @param document the one that is edited, with the values that it inherits.
 */
export function keepsJsonAsText(
  namespace: string,
  { format, content }: DocumentText,
): (path: string, text: string) => boolean {
  try {
    const document = parseStored(format, content);
    const isEnvFile = hasOnlyVariables(namespace, document.tree);
    return (path, text) => {
      if (format === 'text' || !mayBeVariableJson(path, text)) return false;
      const before = readValue(document, path) ?? undefined;
      // A list is delivered under its own name, so a new one can keep its type.
      if (before === undefined) return isEnvFile && upperCaseName.test(path) && /^\s*\{/.test(text);
      return isScalar(before) && (isEnvFile || upperCaseName.test(path) || isJsonContainer(String(before)));
    };
  } catch (error) {
    // The edit itself reports an invalid draft.
    if (error instanceof ConfigModelError) return () => false;
    throw error;
  }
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
