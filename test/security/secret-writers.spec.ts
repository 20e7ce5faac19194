import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { CenterError, type SecretChoices } from '@conclave/center-api';
import { type DocumentFormat } from '@conclave/config-model';
import { strToU8, zipSync } from 'fflate';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { apolloItems } from '../behavior/import-fixture.js';
import { runCli } from '../behavior/run-cli.js';
import { SecretSearch } from './secret-search.js';

const password = 'Rk4mV8sHq2Zt6NcX9b';
/** It is stored as cleartext on request, so the search must find it. */
const decoy = 'Jd3yB7fLw5Pg1TeU0a';

const patience = { timeout: 90_000, interval: 300 };
const texts: Readonly<Record<DocumentFormat, string>> = {
  yaml: `db:\n  password: ${password}\n`,
  json: `{ "db": { "password": "${password}" } }\n`,
  properties: `db.password=${password}\n`,
  text: `password = ${password}\n`,
};
const formats = ['yaml', 'json', 'properties', 'text'] as const;
const keyedFormats = formats.filter((format) => format !== 'text');

/** Writes the password into a namespace of an app. Resolves with the error, if it is rejected. */
type Write = (app: string, choosesSecret: boolean) => Promise<string | undefined>;

interface Writer {
  readonly title: string;
  readonly format: DocumentFormat;
  readonly write: Write;
  /** True if the password is encrypted without a question. */
  readonly isAutomatic?: boolean;
}

let search: SecretSearch;
const nameOf = (app: string) => ({ env: 'dev', app, namespace: 'main' });

function fileWith(name: string, content: string | Uint8Array): string {
  const file = join(search.folder, name);
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, content);
  return file;
}

function command(wordsOf: (app: string) => string, editedText = ''): Write {
  return async (app, choosesSecret) => {
    const editor = { VISUAL: `cp ${fileWith('edited', editedText)}` };
    const { code, text } = await search.config(
      `${wordsOf(app)}${choosesSecret ? ' --secret' : ''}`,
      'Ann',
      editor,
    );
    return code === 0 ? undefined : text;
  };
}

/** A request as the console sends it, and repeats it after a click. */
function request(send: (app: string, choices: SecretChoices) => Promise<unknown>): Write {
  return async (app, choosesSecret) => {
    try {
      await send(app, {});
      return undefined;
    } catch (error) {
      if (!(error instanceof CenterError)) throw error;
      if (!choosesSecret) return error.message;
      await send(app, { encrypt: error.paths });
      return undefined;
    }
  };
}

function editing(set: Readonly<Record<string, string>>): Write {
  return request((app, choices) => search.center.editDraft(nameOf(app), { set, ...choices }));
}

/** Imports the first file, or the folder or archive that `source` names. */
function importing(
  filesOf: (app: string) => Readonly<Record<string, string | Uint8Array>>,
  source?: string,
): Write {
  return command((app) => {
    const [file] = Object.entries(filesOf(app)).map(([name, content]) =>
      fileWith(`${app}-files/${name}`, content),
    );
    const words = source === undefined ? `${file} --app ${app}` : join(search.folder, `${app}-files`, source);
    return `import ${words} --create`;
  });
}

function nacosExport(dataId: string, content: string): Write {
  const metadataOf = (app: string) => `metadata:\n- dataId: ${dataId}\n  group: ${app}\n  type: properties\n`;
  return importing((app) => ({ [`${app}/${dataId}`]: content, '.metadata.yml': metadataOf(app) }), '.');
}

function zipOf(name: string, content: string): Write {
  return importing(
    (app) => ({ 'all.zip': zipSync({ [name.replaceAll('APP', app)]: strToU8(content) }) }),
    'all.zip',
  );
}

const items = apolloItems({ 'db.password': password });
const writers: readonly Writer[] = [
  ...keyedFormats.flatMap((format) => [
    { title: 'set', format, write: command((app) => `set ${app}/main db.password=${password}`) },
    {
      title: 'set of a URL',
      format,
      write: command((app) => `set ${app}/main a=1 db=pg://u:${password}@db`),
    },
    { title: 'the table', format, write: editing({ 'db.password': password }) },
    { title: 'a paste', format, write: editing({ PORT: '80', OPS_MAINTENANCE_KEY: password }) },
  ]),
  ...formats.flatMap((format) => [
    { title: 'edit', format, write: command((app) => `edit ${app}/main`, texts[format]) },
    {
      title: 'the text editor',
      format,
      write: request((app, choices) =>
        search.center.saveDraft(nameOf(app), { content: texts[format], seen: '0', ...choices }),
      ),
    },
    {
      title: 'the import of a file',
      format,
      write: importing(() => ({ [`main.${format === 'text' ? 'txt' : format}`]: texts[format] })),
    },
  ]),
  {
    title: 'the import of a folder',
    format: 'yaml',
    write: importing((app) => ({ [`${app}/main.yaml`]: texts.yaml }), '.'),
  },
  { title: 'the import of an archive', format: 'json', write: zipOf('APP/dev/main.json', texts.json) },
  {
    title: 'an Apollo archive',
    format: 'properties',
    write: zipOf('APP/DEV/APP+default+main.properties', items),
  },
  {
    title: "Apollo's Export button",
    format: 'properties',
    write: importing(() => ({ 'main.properties': items })),
  },
  {
    title: 'a Nacos export',
    format: 'properties',
    write: nacosExport('orders.properties', texts.properties),
  },
  {
    title: 'a cipher- document of Nacos',
    format: 'properties',
    write: nacosExport('cipher-aes-orders.properties', `signing=${password}\n`),
    isAutomatic: true,
  },
  {
    title: 'the import of a .env file',
    format: 'yaml',
    write: importing(() => ({ '.env': `DB_PASSWORD=${password}\nOPS_MAINTENANCE_KEY=x${password}\n` })),
    isAutomatic: true,
  },
];

beforeAll(async () => {
  search = await SecretSearch.start();
  await search.center.createEnv({ name: 'dev' });
});
afterAll(() => search.end());

it.each(writers.map((writer, at) => ({ ...writer, app: `app-${at}` })))(
  '$title encrypts a password in $format',
  async ({ app, format, write, isAutomatic = false }) => {
    const { center } = search;
    await center.createApp({ name: app });
    await center.createNamespace(app, { name: 'main', format });
    if (!isAutomatic) expect(await write(app, false)).toMatch(/looks? like (a )?secret[^]*--secret/);
    expect(await write(app, !isAutomatic)).toBeUndefined();
    const names = (await center.namespaces('dev')).filter((each) => each.app === app);
    const states = await Promise.all(
      names.map(({ namespace }) => center.namespace({ env: 'dev', app, namespace })),
    );
    const [{ namespace, draft }] = states.filter((state) => state.draft !== null);
    expect(draft?.content).toContain('enc:v1:');
    await center.release({ env: 'dev', documents: [{ app, namespace }] });
  },
);

it('leaves the password in no response, index, log or snapshot', async () => {
  await search.config(`set decoy/main password=${decoy} --create --cleartext`);
  await search.config('release decoy/main');
  const found = async () => JSON.stringify(await search.center.search({ text: 'password' }));
  await expect.poll(found, patience).toContain(decoy);
  const snapshot = join(search.folder, 'store.snapshot');
  await runCli(['snapshot', 'save', snapshot, `--endpoints=${search.fixture.member.address}`]);
  const saved = readFileSync(snapshot, 'latin1');
  expect([saved.includes(decoy), saved.includes(password)]).toEqual([true, false]);
  expect(search.find(decoy).map(({ medium }) => medium)).toEqual(
    expect.arrayContaining(['store', 'files', 'responses']),
  );
  expect(search.find(password)).toEqual([]);
});
