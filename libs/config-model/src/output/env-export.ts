import { type DocumentText } from '../drafts/change-notes.js';
import { ConfigModelError } from '../error.js';
import { parseStored } from '../formats/document.js';
import { plainPath, splitPath } from '../formats/path.js';
import { parseEnvFile } from '../pasted/env-file.js';
import { sealedTextsIn } from '../secrets/secret-values.js';
import { isPortableVariable } from './dotenv.js';
import { collisionsOf, type NamedValue } from './named-values.js';
import { type OutputProblem, UnrepresentableError } from './unrepresentable.js';
import { variableName } from './variables.js';

export interface EnvExport {
  readonly content: string;
  /** The variables whose values are ciphertext. */
  readonly secrets: readonly string[];
  /** The variables that only dotenv reads safely. A shell could misread them, or execute a part. */
  readonly unportable: readonly string[];
}

const envName = /^[\w.-]+$/;

/**
 * Writes a document as the `.env` file that dotenv and an import read to the same values. Unlike `renderDotenv`, it
 * keeps the names, and uses every quoting that dotenv has.
 *
 * @throws UnrepresentableError
 */
export function renderEnvExport({ format, content }: DocumentText): EnvExport {
  const variables = [...parseStored(format, content).values].flatMap(([path, value]): NamedValue[] => {
    if (value === null) return [];
    const isFlat = format === 'properties' || splitPath(path).length === 1;
    const name = isFlat && envName.test(plainPath(path)) ? plainPath(path) : variableName(path);
    return [{ name, path, value, text: typeof value === 'string' ? value : JSON.stringify(value) }];
  });
  const lines = variables.map(lineOf);
  const problems = [
    ...collisionsOf(variables),
    ...variables.flatMap((variable, at) => (lines[at] === undefined ? [problemOf(variable)] : [])),
  ];
  if (problems.length > 0) throw new UnrepresentableError('.env', problems);
  return {
    content: lines.join(''),
    secrets: variables.filter(({ value }) => sealedTextsIn(value).length > 0).map(({ name }) => name),
    unportable: variables.filter(({ name, text }) => !isPortableVariable(name, text)).map(({ name }) => name),
  };
}

/** The format has no escape for quotes, so this takes the first spelling that is read back unchanged. */
function lineOf({ name, text }: NamedValue): string | undefined {
  if (!envName.test(name) || /[\0\p{Surrogate}]/u.test(text)) return undefined;
  const quoted = ["'", '"', '`'].map((quote) => {
    const body = quote === '"' ? text.replaceAll('\r', '\\r') : text;
    // After a backslash, the closing quote could be taken for an escaped one. The comment's quote ends that search.
    return { quote, spelling: quote + body + quote + (text.endsWith('\\') ? ` # ${quote}.` : '') };
  });
  const spellings = [
    ...quoted.filter(({ quote }) => !text.includes(quote)).map(({ spelling }) => spelling),
    // An opening quote could be closed by a later line.
    ...(/^['"`]|[\u2028\u2029]/.test(text) ? [] : [text]),
    ...(/[\n\u2028\u2029]/.test(text) ? [] : quoted.map(({ spelling }) => spelling)),
  ];
  return spellings.map((spelling) => `${name}=${spelling}\n`).find((line) => readsAs(line, name, text));
}

function readsAs(line: string, name: string, text: string): boolean {
  try {
    const { values } = parseEnvFile(line);
    return values.size === 1 && values.get(name) === text;
  } catch (error) {
    if (error instanceof ConfigModelError) return false;
    throw error;
  }
}

function problemOf({ name, path }: NamedValue): OutputProblem {
  const reason = envName.test(name)
    ? 'has characters that no .env quoting can hold together'
    : 'gives a name that is empty or not ASCII';
  return { paths: [path], reason };
}
