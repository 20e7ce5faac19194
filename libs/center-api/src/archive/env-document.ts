import {
  checkNoDotenvxCiphertext,
  ConfigModelError,
  type DocumentFormat,
  editDocument,
  encodeFileName,
  type EnvFile,
  envFileName,
  type ExpandedValues,
  expandReferences,
  isSealed,
  literalValuesHeader,
  parseEnvFile,
  pathSegment,
  placeOf,
  variablesWithReferences,
} from '@conclave/config-model';
import { type ArchivedDocument, DocumentRejection } from './archived-document.js';
import { checkNoNul } from './convert-document.js';
import { type FolderOptions } from './folder-archive.js';
import { isEnvName } from './source-layout.js';
import { type SourceReading } from './source-reading.js';

export interface EnvFileOptions {
  /** The namespace of a `.env` file. By default, the file's name gives it. */
  readonly namespace?: string | undefined;
  /** The variables of a `.env` file that are encrypted before they are stored. */
  readonly secrets?: readonly string[] | undefined;
  /**
   * Replaces `${NAME}` in a `.env` file with the value that the same file gives it. False keeps it as text. Without a
   * choice, such a file is rejected.
   */
  readonly expand?: boolean | undefined;
  /** Implies `expand`, and also replaces `$NAME` if the file sets that name. */
  readonly expandAll?: boolean | undefined;
}

type ParsedFile = EnvFile & Partial<ExpandedValues>;

const defaultNamespace = 'env';

/** Reads a `.env` file that the user chose. Its comments are dropped, because they often contain old credentials. */
export function readEnvDocument(
  reading: SourceReading,
  file: string,
  options: FolderOptions & EnvFileOptions,
): void {
  reading.read(file, (text) => {
    const { stem = '' } = envFileName(file) ?? {};
    // The files of all environments belong in one namespace.
    const named = /^(?:\.|$)/.test(stem) || isEnvName(stem, [options.env]) ? defaultNamespace : stem;
    const id = placeOfEnvFile(file, options);
    const parsed = parse(text, options);
    const chosen = [...new Set(options.secrets)];
    checkChosen(parsed.values, chosen);
    return {
      file,
      ...id,
      namespace: options.namespace ?? named,
      format: 'yaml',
      content: render('yaml', parsed.values),
      variables: parsed.values,
      ...(parsed.references && { references: parsed.references }),
      encrypt: chosen.filter((name) => !isSealed(parsed.values.get(name)!)),
      notices: valueNotices(parsed, chosen),
    };
  });
}

/** A `.env` file has no format of its own, so it takes that of its namespace. @throws DocumentRejection */
export function inFormat<Document extends ArchivedDocument>(
  document: Document,
  format: DocumentFormat | undefined,
): Document {
  const { variables } = document;
  if (variables === undefined || format === undefined || format === document.format) return document;
  if (format !== 'text') return { ...document, format, content: render(format, variables) };
  throw new DocumentRejection(
    `the namespace '${document.namespace}' is text, which has no keys; choose another namespace (--namespace)`,
  );
}

function placeOfEnvFile(file: string, { app, env, onlyEnv }: FolderOptions): { env: string; app: string } {
  const folder = app === undefined ? file.slice(0, file.lastIndexOf('/') + 1) : `${encodeFileName(app)}/`;
  const place = placeOf(`${folder}${defaultNamespace}.yaml`, env);
  if (place.kind !== 'document')
    throw new DocumentRejection('its path does not name an app; specify the app (--app)', { needsApp: true });
  if (onlyEnv === true && place.id.env !== env)
    throw new DocumentRejection(`it belongs to another environment; import it with --env ${place.id.env}`);
  return place.id;
}

function parse(text: string, { expand, expandAll = false }: EnvFileOptions): ParsedFile {
  checkNoNul(text);
  return rejecting(() => {
    const file = parseEnvFile(text);
    checkNoDotenvxCiphertext(file.values);
    checkNotTruncated(file);
    if (expand === true || expandAll) return { ...file, ...expandReferences(file.values, expandAll) };
    if (expand === undefined && !text.startsWith(literalValuesHeader)) checkNoReferences(file);
    return file;
  });
}

/** dotenv ends a value such as `abc#def` at the `#`, but a shell and Compose do not. */
function checkNotTruncated({ truncated }: EnvFile): void {
  if (truncated.length === 0) return;
  throw new DocumentRejection(
    `an unquoted '#' would cut off the value of ${truncated.join(', ')}; put the value in quotes, or a space before the comment`,
  );
}

/** Some loaders expand references and others do not, so only the user knows what the application reads. */
function checkNoReferences({ values }: EnvFile): void {
  const names = variablesWithReferences(values);
  if (names.length === 0) return;
  throw new DocumentRejection(
    `it has references to its own variables in ${names.join(', ')}; expand them (--expand, or --expand-all to include $NAME), or keep them as text (--no-expand)`,
    { choices: ['expand', 'no-expand'] },
  );
}

function render(format: DocumentFormat, values: ReadonlyMap<string, string>): string {
  const pathOf = (name: string): string => (format === 'properties' ? name : pathSegment(name));
  return rejecting(() =>
    editDocument(format, '', new Map([...values].map(([name, value]) => [pathOf(name), value]))),
  );
}

function rejecting<Result>(action: () => Result): Result {
  try {
    return action();
  } catch (error) {
    throw error instanceof ConfigModelError ? new DocumentRejection(error.message) : error;
  }
}

function checkChosen(values: ReadonlyMap<string, string>, chosen: readonly string[]): void {
  const missing = chosen.filter((name) => !values.has(name));
  if (missing.length === 0) return;
  // `--secret $PASSWORD` and `--secret PASSWORD=…` must not put the value into a log.
  const texts = new Set(values.values());
  if (missing.some((name) => !/^[\w.-]+$/.test(name) || texts.has(name)))
    throw new DocumentRejection(
      'a secret (--secret) is not the name of a variable; give names without values',
    );
  throw new DocumentRejection(
    `it does not set ${missing.join(', ')}; correct the names of the secrets (--secret)`,
  );
}

function valueNotices(file: ParsedFile, chosen: readonly string[]): string[] {
  const { values, repeated, references, unbraced = [], unresolved = [] } = file;
  const notices: readonly (readonly [string, readonly string[]])[] = [
    ['repeated names keep their last value', repeated],
    [
      'references stay text',
      [...values.keys()].filter((name) => references === undefined && /\$\{\w/.test(values.get(name)!)),
    ],
    ['expands the references once, so these do not follow later changes', [...(references?.keys() ?? [])]],
    ['$NAME without braces stays text; to expand it, add --expand-all or write ${NAME}', unbraced],
    ['$NAME stays text because the file does not set that name; if it is a reference, set it', unresolved],
    ['empty values are not encrypted', chosen.filter((name) => values.get(name) === '')],
  ];
  return notices.flatMap(([text, names]) => (names.length === 0 ? [] : [`${text}: ${names.join(', ')}`]));
}
