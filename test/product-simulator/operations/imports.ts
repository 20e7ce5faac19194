import { CenterError } from '@conclave/center-api';
import { importDocuments, readSource } from '@conclave/center-api/archive';
import { stringify } from 'yaml';
import { Secret } from '../model/values.js';
import { ns } from '../world/api.js';
import { marked, userOf } from '../world/cast.js';
import { clientAs } from '../world/client-fetch.js';
import { type World } from '../world/world.js';
import { type Target } from './operation.js';

export type FileFormat = 'json' | 'yaml' | 'env';

type Strings = Readonly<Record<string, string>>;

interface Import {
  readonly format: FileFormat;
  readonly withPassword?: boolean | undefined;
  /** `--secret password` */
  readonly encrypt?: boolean | undefined;
  /** `--expand`, for a `.env` file that then has references. */
  readonly expand?: boolean | undefined;
}

const path = 'password';

const writers: Readonly<Record<FileFormat, (values: Strings) => string>> = {
  json: (values) => JSON.stringify(values),
  yaml: (values) => stringify(values),
  env: (values) =>
    Object.entries(values)
      .map(([name, value]) => `${name}=${value}\n`)
      .join(''),
};

/** Variables with references, and the values that the user expects of them. */
function referencesOf({ name, serial }: Target, password = 'none'): { written: Strings; expected: Strings } {
  const [user, host] = ['user', 'host'].map((kind) => marked(kind, name, serial));
  const rows = [
    // It includes the password through another variable, and both references point to later lines.
    ['DSN', '"db://${LOGIN}@${HOST}"', `db://${user}:${password}@${host}`],
    ['LOGIN', `${user}:\${password:-none}`, `${user}:${password}`],
    ['HOST', host, host],
    // A second expansion would replace the escaped reference.
    ['TEMPLATE', '\\${HOST}', '${HOST}'],
    ['GREETING', '${TEMPLATE} pa$$word', '${HOST} pa$$word'],
    // The file sets neither. Most namespaces store `size`, and every shell has `PATH`.
    ['OUTSIDE', '${size:-unset} ${PATH:-unset}', 'unset unset'],
  ];
  return {
    written: Object.fromEntries(rows.map(([variable, text]) => [variable, text])),
    expected: Object.fromEntries(rows.map(([variable, , value]) => [variable, value])),
  };
}

/** Replaces all plain values of a draft with those of a file, through the code of the CLI and the console. */
export async function importFile(world: World, each: Target & Import): Promise<void> {
  const { env, name, serial, format, withPassword = false, expand } = each;
  const current = world.model.published.document(env, name)!.values;
  const stored = world.model.draft(each)?.values ?? current;
  const secrets = withPassword && each.encrypt ? [path] : [];
  // An import also encrypts a value that replaces a secret, and a new password in a `.env` file.
  const isSecret =
    secrets.length > 0 ||
    stored.get(path) instanceof Secret ||
    (format === 'env' && !stored.has(path) && !current.has(path));
  const values = {
    note: marked('imported', name, serial),
    ...(withPassword && { [path]: marked(isSecret ? 'secret' : 'plain', name, serial) }),
  };
  const references = expand ? referencesOf(each, values[path]) : undefined;
  const set = { ...values, ...references?.expected };
  const remove = [...stored].flatMap(([key, value]) => (value instanceof Secret || key in set ? [] : key));
  const center = clientAs(world, userOf(name, 'editor'), { [`PUT ${ns}/draft`]: { set, remove } });
  const bytes = new TextEncoder().encode(writers[format]({ ...values, ...references?.written }));
  const file = { path: `${name}.${format}`, size: bytes.length, read: () => Promise.resolve(bytes) };
  const options = { env, isSingleFile: true, secrets, expand };
  const { documents, rejected } = await readSource(center, [file], options);
  if (documents.length === 0) throw new Error(`${file.path} was not read: ${rejected.at(0)?.reason}`);
  await importDocuments(center, documents, { env, overwrite: true, cleartext: true }).catch(
    (error: unknown) => {
      if (!(error instanceof CenterError)) throw error;
      world.note('the import has failed', error.message);
    },
  );
}
