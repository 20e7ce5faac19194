import { type DocumentText } from '../drafts/change-notes.js';
import { parseStored } from '../formats/document.js';
import { overlay } from '../overlay.js';
import { variablesWithReferences } from '../pasted/env-references.js';
import { sealedTextsIn } from '../secrets/secret-values.js';
import { renderDotenv } from './dotenv.js';
import { variablesOf } from './variables.js';

export interface EnvExport {
  readonly content: string;
  /** The variables whose values are ciphertext. */
  readonly secrets: readonly string[];
}

/** The first line of an export whose values look like references. An import then keeps them as text. */
export const literalValuesHeader = '# Exported by Conclave. Dollar signs in these values are literal.';

const naming = { keepsNames: true };

/**
 * Writes a document as a `.env` file, with the names and quoting of `conclave run`.
 *
 * @throws UnrepresentableError
 */
export function renderEnvExport({ format, content }: DocumentText): EnvExport {
  // An overlay removes the keys whose value is null.
  const { tree } = overlay([{ document: parseStored(format, content), origin: undefined }]);
  const lines = renderDotenv(tree, naming);
  const { variables } = variablesOf(tree, naming);
  const references = variablesWithReferences(new Map(variables.map(({ name, text }) => [name, text])));
  return {
    content: references.length === 0 ? lines : `${literalValuesHeader}\n${lines}`,
    secrets: variables.filter(({ value }) => sealedTextsIn(value).length > 0).map(({ name }) => name),
  };
}
