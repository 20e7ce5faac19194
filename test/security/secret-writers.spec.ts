import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { CenterError, type SecretChoices } from '@conclave/center-api';
import { type DocumentFormat } from '@conclave/config-model';
import { afterAll, beforeAll, expect, it } from 'vitest';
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

/** Writes the password into the namespace `main` of an app. Resolves with the error, if it is rejected. */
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

function fileWith(name: string, content: string): string {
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
  ]),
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
    const documents = (await center.namespaces('dev')).filter((each) => each.app === app);
    const drafts = await Promise.all(
      documents.map(({ namespace }) => center.namespace({ env: 'dev', app, namespace })),
    );
    expect(drafts.map(({ draft }) => draft?.content).join()).toContain('enc:v1:');
    expect(
      await search.config(
        `release ${drafts.flatMap(({ draft, namespace }) => (draft ? `${app}/${namespace}` : [])).join(' ')}`,
      ),
    ).toMatchObject({ code: 0 });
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
